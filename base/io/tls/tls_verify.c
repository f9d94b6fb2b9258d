// SPDX-License-Identifier: Apache-2.0
// Applies a configuration and the certificate policy to the peer of a GnuTLS session.
#include <openssl/err.h>

#include "base/io/tls/tls.h"
#include "base/io/tls/tls_names.h"
#include "base/io/tls/tls_policy.h"

#define SENT_MAX 32 // certificates of a peer; further ones are ignored

// Turns on GnuTLS' compatibility mode, the only way to skip the key usage check. That happens when
// the certificate arrives, because during the hello messages the mode would also disable the
// extended master secret and encrypt-then-MAC.
static int on_certificate_message(gnutls_session_t session, UNUSED unsigned type,
                                  UNUSED unsigned when, unsigned is_incoming,
                                  UNUSED const gnutls_datum_t *message)
{
    if (is_incoming)
        gnutls_session_enable_compatibility_mode(session);
    return 0;
}

void tls_ignore_key_usage(gnutls_session_t session)
{
    gnutls_handshake_set_hook_function(session, GNUTLS_HANDSHAKE_CERTIFICATE_PKT, GNUTLS_HOOK_POST,
                                       on_certificate_message);
}

static void chain_free(STACK_OF(X509) * *chain)
{
    sk_X509_pop_free(*chain, X509_free);
}

static bool parse_chain(const gnutls_datum_t *sent, unsigned count, STACK_OF(X509) * chain)
{
    bool ok = true;
    ERR_set_mark(); // keep errors out of the queue that libcurl reads
    for (unsigned i = 0; ok && i < MIN(count, SENT_MAX); i++) {
        const unsigned char *der = sent[i].data;
        X509 *certificate = d2i_X509(NULL, &der, sent[i].size);
        ok = certificate && sk_X509_push(chain, certificate) > 0;
        if (!ok)
            X509_free(certificate);
    }
    ERR_pop_to_mark();
    return ok;
}

bool tls_verify(const struct tlsconf *conf, const struct tls_creds *creds, gnutls_session_t session,
                str server_name, struct err *err)
{
    assert(conf->is_server || server_name.n);
    unsigned count = 0;
    const gnutls_datum_t *sent = gnutls_certificate_get_peers(session, &count);
    if (count == 0)
        return (conf->is_server && tls_certificate_request(conf) != GNUTLS_CERT_REQUIRE) ||
               err_set(err, ERR_INVALID, "tls: the other side didn't provide a certificate");
    bool needs_chain =
        conf->is_server ? conf->client_auth >= TLS_VERIFY_IF_GIVEN : !conf->insecure_skip_verify;
    const struct str_list *allowed = &conf->client_sans;
    if (!needs_chain && allowed->count == 0)
        return true;

    defer(chain_free) STACK_OF(X509) *chain = sk_X509_new_null();
    if (!parse_chain(sent, count, chain))
        return err_set(err, ERR_INVALID, "tls: failed to parse certificate");
    const struct tls_policy policy = {
        .trust = tls_creds_trust(creds),
        .is_peer_client = conf->is_server,
        .name = server_name,
        .accepts_legacy = conf->accepts_legacy,
    };
    if (needs_chain && !tls_policy_check(&policy, chain, err))
        return false;
    return allowed->count == 0 ||
           tls_names_has_any(sk_X509_value(chain, 0), allowed->items, allowed->count) ||
           err_set(err, ERR_INVALID,
                   "could not find allowed SANs in client cert, found none of %zu", allowed->count);
}

gnutls_certificate_request_t tls_certificate_request(const struct tlsconf *conf)
{
    switch (conf->client_auth) {
    case TLS_NO_CLIENT_CERT:
        return GNUTLS_CERT_IGNORE;
    case TLS_REQUEST_CLIENT_CERT:
    case TLS_VERIFY_IF_GIVEN:
        return GNUTLS_CERT_REQUEST;
    case TLS_REQUIRE_ANY_CERT:
    case TLS_REQUIRE_AND_VERIFY:
        return GNUTLS_CERT_REQUIRE;
    }
    return GNUTLS_CERT_REQUIRE;
}

void tls_put_peer_name(gnutls_session_t session, struct buf *out)
{
    unsigned count = 0;
    const gnutls_datum_t *sent = gnutls_certificate_get_peers(session, &count);
    defer(chain_free) STACK_OF(X509) *chain = sk_X509_new_null();
    if (count > 0 && parse_chain(sent, 1, chain))
        tls_names_put_holder(sk_X509_value(chain, 0), out);
}
