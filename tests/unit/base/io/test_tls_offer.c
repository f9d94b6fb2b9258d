// SPDX-License-Identifier: Apache-2.0
// What a server negotiates with a GnuTLS client in memory.
#include <errno.h>

#include "base/io/tls/tls.h"
#include "tests/support/certs.h"
#include "tests/unit/base/io/loop.h"

#define TLS12        "NORMAL:-VERS-TLS1.3"
#define FLIGHTS_MAX  4
#define TLS13_SUITES 3 // the first in TLS_SUITES

struct lab {
    struct loop l;
    struct cert_ca ca;
    struct cert_pair rsa, ecdsa;
};

struct client {
    gnutls_session_t g;
    struct buf in, out;
};

static ssize_t client_pull(gnutls_transport_ptr_t owner, void *to, size_t n)
{
    struct client *c = owner;
    if (c->in.n == 0) {
        gnutls_transport_set_errno(c->g, EAGAIN);
        return -1;
    }
    n = MIN(n, c->in.n);
    memcpy(to, c->in.p, n);
    buf_remove_front(&c->in, n);
    return (ssize_t)n;
}

static ssize_t client_push(gnutls_transport_ptr_t owner, const void *from, size_t n)
{
    buf_put(&((struct client *)owner)->out, str_from(from, n));
    return (ssize_t)n;
}

static void lab_init(struct lab *lab)
{
    loop_init(&lab->l);
    cert_ca_init(&lab->ca, "ca");
    cert_issue_rsa(&lab->rsa, &lab->ca, "server", "IP:127.0.0.1");
    cert_issue(&lab->ecdsa, &lab->ca, "server", "IP:127.0.0.1");
}

static void lab_done(struct lab *lab)
{
    cert_pair_done(&lab->rsa);
    cert_pair_done(&lab->ecdsa);
    cert_ca_done(&lab->ca);
    loop_done(&lab->l);
}

static struct tls *server_new(struct lab *lab, const struct cert_pair *pair, struct tlsconf conf)
{
    struct err err = ERR_INIT;
    conf.is_server = true;
    conf.cert.text = buf_str(&pair->cert);
    conf.key.text = buf_str(&pair->key);
    struct tls *t = tls_new(lab->l.env, &conf, &err);
    check_err(&err, "");
    return t;
}

// Returns the IANA name of the suite that a client with this priority gets, or "".
static str negotiate(struct tls *t, const char *priority)
{
    struct client c = {0};
    struct addr peer = loop_addr();
    struct tls_session *server = tls_session_new(t, &peer);
    gnutls_certificate_credentials_t creds;
    assert_int_equal(gnutls_certificate_allocate_credentials(&creds), 0);
    assert_int_equal(gnutls_init(&c.g, GNUTLS_CLIENT | GNUTLS_NONBLOCK), 0);
    assert_int_equal(gnutls_priority_set_direct(c.g, priority, NULL), 0);
    gnutls_credentials_set(c.g, GNUTLS_CRD_CERTIFICATE, creds);
    gnutls_transport_set_ptr(c.g, &c);
    gnutls_transport_set_pull_function(c.g, client_pull);
    gnutls_transport_set_push_function(c.g, client_push);

    enum tls_step step = TLS_MORE;
    for (int i = 0; i < FLIGHTS_MAX && step == TLS_MORE; i++) {
        struct err err = ERR_INIT;
        str data;
        gnutls_handshake(c.g);
        tls_session_feed(server, buf_str(&c.out));
        step = tls_session_next(server, &data, &err);
        buf_clear(&c.out);
        buf_put(&c.in, buf_str(tls_session_out(server)));
        buf_clear(tls_session_out(server));
    }
    assert_int_equal(step, gnutls_handshake(c.g) == 0 ? TLS_OPENED : TLS_FAILED);
    str suite = step == TLS_OPENED ? str_c(gnutls_ciphersuite_get(c.g)) : S("");

    gnutls_deinit(c.g);
    gnutls_certificate_free_credentials(creds);
    buf_done(&c.in);
    buf_done(&c.out);
    tls_session_free(server);
    return suite;
}

static void defaults_lack_what_go_lacks(void **state)
{
    (void)state;
    static const char *const REFUSED[] = {
        "NORMAL:-VERS-ALL:+VERS-TLS1.1:+VERS-TLS1.0",
        TLS12 ":-KX-ALL:+RSA:+DHE-RSA",
        TLS12 ":-SIGN-ALL:+SIGN-RSA-SHA1:+SIGN-ECDSA-SHA1",
        TLS12 ":-MAC-ALL:+SHA256:+SHA384",
        "NORMAL:-CIPHER-ALL:+AES-128-CCM:+AES-256-CCM:+3DES-CBC:+CAMELLIA-128-GCM",
        "NORMAL:-GROUP-ALL:+GROUP-X448:+GROUP-FFDHE2048",
    };
    struct lab lab;
    lab_init(&lab);
    const struct cert_pair *pairs[] = {&lab.rsa, &lab.ecdsa};
    for (size_t p = 0; p < ARRAY_LEN(pairs); p++) {
        struct tls *t = server_new(&lab, pairs[p], (struct tlsconf){0});
        check_str(negotiate(t, "NORMAL"), S("TLS_AES_128_GCM_SHA256"));
        assert_true(str_ends(negotiate(t, TLS12 ":-CIPHER-ALL:+AES-256-CBC:+AES-256-GCM"),
                             S("_AES_256_GCM_SHA384")));
        for (size_t i = 0; i < ARRAY_LEN(REFUSED); i++)
            check_str(negotiate(t, REFUSED[i]), S(""));
        tls_free(t);
    }
    lab_done(&lab);
}

static void each_suite_can_be_the_only_one(void **state)
{
    (void)state;
    struct lab lab;
    lab_init(&lab);
    for (size_t i = TLS13_SUITES; i < TLS_SUITE_COUNT; i++) {
        str name = str_c(TLS_SUITES[i].name);
        const struct tlsconf conf = {.cipher_suites = {&name, 1}};
        bool is_rsa = str_starts(name, S("TLS_ECDHE_RSA_"));
        struct tls *fitting = server_new(&lab, is_rsa ? &lab.rsa : &lab.ecdsa, conf);
        struct tls *other = server_new(&lab, is_rsa ? &lab.ecdsa : &lab.rsa, conf);
        check_str(negotiate(fitting, TLS12), name);
        check_str(negotiate(other, TLS12), S(""));
        check_str(negotiate(other, "NORMAL"), S("TLS_AES_128_GCM_SHA256"));
        tls_free(fitting);
        tls_free(other);
    }
    lab_done(&lab);
}

static void a_cipher_is_not_listed_for_the_other_key_exchange(void **state)
{
    (void)state;
    struct lab lab;
    lab_init(&lab);
    str names[] = {S("TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"),
                   S("TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA")};
    struct tls *t = server_new(&lab, &lab.rsa, (struct tlsconf){.cipher_suites = {names, 2}});
    check_str(negotiate(t, TLS12), names[1]);
    check_str(negotiate(t, TLS12 ":-AES-256-CBC"), S(""));
    tls_free(t);
    lab_done(&lab);
}

static void a_list_of_tls_13_suites_turns_older_versions_off(void **state)
{
    (void)state;
    struct lab lab;
    lab_init(&lab);
    str name = S("TLS_AES_256_GCM_SHA384");
    struct tls *t = server_new(&lab, &lab.ecdsa, (struct tlsconf){.cipher_suites = {&name, 1}});
    check_str(negotiate(t, TLS12), S(""));
    check_str(negotiate(t, "NORMAL"), S("TLS_AES_128_GCM_SHA256"));
    tls_free(t);
    lab_done(&lab);
}

static void only_listed_curves_are_used(void **state)
{
    (void)state;
    struct lab lab;
    lab_init(&lab);
    str name = S("CurveP384");
    struct tls *t = server_new(&lab, &lab.ecdsa, (struct tlsconf){.curves = {&name, 1}});
    check_str(negotiate(t, "NORMAL"), S("TLS_AES_128_GCM_SHA256"));
    check_str(negotiate(t, TLS12), S("TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"));
    check_str(negotiate(t, "NORMAL:-GROUP-SECP384R1"), S(""));
    check_str(negotiate(t, TLS12 ":-GROUP-SECP384R1"), S(""));
    tls_free(t);
    lab_done(&lab);
}

int test_tls_offer(void);
int test_tls_offer(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(defaults_lack_what_go_lacks),
        cmocka_unit_test(each_suite_can_be_the_only_one),
        cmocka_unit_test(a_cipher_is_not_listed_for_the_other_key_exchange),
        cmocka_unit_test(a_list_of_tls_13_suites_turns_older_versions_off),
        cmocka_unit_test(only_listed_curves_are_used),
    };
    return run_group("tls_offer", tests);
}
