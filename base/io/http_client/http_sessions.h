// SPDX-License-Identifier: Apache-2.0
// http_sessions.h: TLS sessions that a new connection may resume, which spares it the decoding of
// the server's certificates.
//
// A server sends no certificate in a resumed handshake. So a session is offered only if the
// certificates of its full handshake pass the policy of the new call, at this time and with the
// current CAs. Only TLS 1.3 is resumed, which still exchanges a new key and cannot renegotiate.
#pragma once
#include <openssl/ssl.h>

#include "base/core/time.h"
#include "base/io/tls/tls_policy.h"

#define HTTP_SESSIONS_MAX    64 // servers whose keys collide replace each other's session
#define HTTP_SESSION_AGE_MAX DUR_HOURS(1)

struct http_sessions { // A zeroed struct is empty.
    struct http_session {
        uint64_t key; // a hash of the server's name and port
        mono_ns kept_at;
        SSL_SESSION *ticket; // NULL: the slot is free
    } slots[HTTP_SESSIONS_MAX];
};

// Call it before the ClientHello is written.
void http_sessions_offer(struct http_sessions *all, uint64_t key, const struct tls_policy *policy,
                         SSL *ssl, mono_ns now);
// Keeps the session of a connection that has had a full handshake and then a response.
void http_sessions_keep(struct http_sessions *all, uint64_t key, const SSL *ssl, mono_ns now);
void http_sessions_drop(struct http_sessions *all, uint64_t key);
void http_sessions_done(struct http_sessions *all);
