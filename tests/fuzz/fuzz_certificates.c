// SPDX-License-Identifier: Apache-2.0
// The script's parts are certificates in DER: a trusted one, the peer's own, and its intermediates.
// The bits of the first byte choose the policy. A chain is rejected with a reason, and is
// never accepted without a link to the trusted certificate.
#include <openssl/err.h>
#include <sanitizer/lsan_interface.h>

#include "base/io/tls/tls_names.h"
#include "base/io/tls/tls_policy.h"
#include "base/io/tls/tls_trust.h"
#include "base/text/encode.h"
#include "tests/fuzz/script.h"

#define SENT_MAX       6
#define PEM_LINE_BYTES 48 // before base64

enum { NAME_BITS = 3, AS_CLIENT = 4 };

int __real_X509_verify_cert(X509_STORE_CTX *context);

// OpenSSL 3.0 leaks 42 bytes here if a CA's policy constraints are malformed. A suppression by name
// would need stack traces through the library, which has no frame pointers.
int __wrap_X509_verify_cert(X509_STORE_CTX *context)
{
    __lsan_disable();
    int result = __real_X509_verify_cert(context);
    __lsan_enable();
    return result;
}

// Returns true if the peer sent the trusted certificate, or a certificate that it has signed.
static bool is_linked(X509 *trusted, STACK_OF(X509) * sent)
{
    for (int i = 0; trusted && i < sk_X509_num(sent); i++) {
        X509 *c = sk_X509_value(sent, i);
        if (X509_cmp(c, trusted) == 0 || X509_verify(c, X509_get0_pubkey(trusted)) == 1)
            return true;
    }
    return false;
}

static X509 *parse(str der)
{
    const unsigned char *at = (const unsigned char *)der.p;
    return d2i_X509(NULL, &at, (long)der.n);
}

static str as_pem(str der, struct arena *mem)
{
    struct buf pem = {.mem = mem};
    buf_put(&pem, S("-----BEGIN CERTIFICATE-----\n"));
    for (; der.n; der = str_skip(der, PEM_LINE_BYTES)) {
        buf_put_base64(&pem, str_slice(der, 0, PEM_LINE_BYTES));
        buf_put_c(&pem, '\n');
    }
    buf_put(&pem, S("-----END CERTIFICATE-----\n"));
    return buf_str(&pem);
}

static void check(uint8_t flags, str trusted, STACK_OF(X509) * sent, struct arena *mem)
{
    static const char *const NAMES[] = {"", "am.test", "am.test.", "10.0.0.1"};
    static struct env_uv env;
    struct err err = ERR_INIT;
    const struct tls_policy policy = {.trust = tls_trust_of_pem(&env, as_pem(trusted, mem)),
                                      .is_peer_client = flags & AS_CLIENT,
                                      .name = str_c(NAMES[flags & NAME_BITS])};
    X509 *leaf = sk_X509_value(sent, 0);
    bool is_accepted = tls_policy_check(&policy, sent, &err);
    assert(is_accepted || err.code == ERR_INVALID);
    if (is_accepted) {
        X509 *anchor = parse(trusted);
        assert(is_linked(anchor, sent));
        X509_free(anchor);
    }
    tls_names_has_any(leaf, &policy.name, 1);
    tls_names_put_holder(leaf, &(struct buf){.mem = mem});
    tls_trust_unref(policy.trust);
    tls_trusts_free(take(&env.trusts));
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t n)
{
    defer(arena_done) struct arena mem = {0};
    str script = str_from(bytes, n);
    uint8_t flags = script_take_byte(&script);
    str trusted = script_take_part(&script);
    STACK_OF(X509) *sent = sk_X509_new_null();
    for (X509 *c; sk_X509_num(sent) < SENT_MAX && (c = parse(script_take_part(&script)));)
        sk_X509_push(sent, c);
    if (sk_X509_num(sent) > 0)
        check(flags, trusted, sent, &mem);
    sk_X509_pop_free(sent, X509_free);
    ERR_clear_error();
    return 0;
}
