// SPDX-License-Identifier: Apache-2.0
// OpenSSL makes a session unusable when a connection has resumed it or has ended abruptly, so the
// cache and each connection have copies of their own.
#include "base/io/http_client/http_sessions.h"

static struct http_session *slot_of(struct http_sessions *all, uint64_t key)
{
    return &all->slots[key % HTTP_SESSIONS_MAX];
}

void http_sessions_offer(struct http_sessions *all, uint64_t key, const struct tls_policy *policy,
                         SSL *ssl, mono_ns now)
{
    const struct http_session *s = slot_of(all, key);
    if (!s->ticket || s->key != key || now - s->kept_at > HTTP_SESSION_AGE_MAX)
        return;
    SSL_SESSION *copy = SSL_SESSION_dup(s->ticket);
    if (copy && SSL_set_session(ssl, copy)) {
        STACK_OF(X509) *sent = SSL_get_peer_cert_chain(ssl); // those of the session
        if (sk_X509_num(sent) <= 0 || !tls_policy_check(policy, sent, &(struct err)ERR_INIT))
            SSL_set_session(ssl, NULL);
    }
    SSL_SESSION_free(copy);
}

void http_sessions_keep(struct http_sessions *all, uint64_t key, const SSL *ssl, mono_ns now)
{
    const SSL_SESSION *session = SSL_get_session(ssl);
    if (SSL_session_reused(ssl) || SSL_version(ssl) < TLS1_3_VERSION || !session ||
        !SSL_SESSION_is_resumable(session))
        return;
    struct http_session *s = slot_of(all, key);
    SSL_SESSION_free(s->ticket);
    *s = (struct http_session){key, now, SSL_SESSION_dup(session)};
}

void http_sessions_drop(struct http_sessions *all, uint64_t key)
{
    struct http_session *s = slot_of(all, key);
    if (s->key == key)
        SSL_SESSION_free(take(&s->ticket));
}

void http_sessions_done(struct http_sessions *all)
{
    for (size_t i = 0; i < HTTP_SESSIONS_MAX; i++)
        SSL_SESSION_free(take(&all->slots[i].ticket));
}
