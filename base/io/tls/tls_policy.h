// SPDX-License-Identifier: Apache-2.0
// tls_policy.h: decides whether a peer's certificate is accepted. HTTP, SMTP, gossip, Kafka and
// Tocsin's servers all use it; libcurl, GnuTLS and librdkafka verify nothing themselves.
//
// The rules and the error texts are those of Go's crypto/x509:
//   - The chain ends at any certificate of the trust store: a root, an intermediate or the leaf.
//   - The peer may send its intermediates in any order and with extras; every path is tried.
//   - Key identifiers are hints. Extended key usage binds the whole chain; the key usage of the
//     leaf is not checked.
//   - MD5, SHA-1 and RSA keys below 1,024 bits are rejected. Revocation is not checked.
// OpenSSL parses, verifies signatures and checks constraints. Its own path building is not used,
// since it follows a single path and takes key identifiers as binding.
//
// Thread: any. Cost: one signature check per new certificate of a good chain; TLS_POLICY_STEPS_MAX
// bounds a hostile one, whose keys are used only if a trusted CA has signed them.
#pragma once
#include <openssl/x509.h>

#include "base/core/err.h"

#define TLS_POLICY_STEPS_MAX 100 // issuers tried and signatures checked, in one search
#define TLS_POLICY_DEPTH_MAX 16  // certificates in a path

struct tls_trust;

struct tls_policy {
    struct tls_trust *trust;
    bool is_peer_client; // otherwise the peer is a server
    // The server's DNS name or IP address. Empty for a client, or if the caller checks the name.
    str name;
    // Also accept what Go rejects but OpenSSL accepts: a common name where there is no DNS or IP
    // SAN, a trailing dot in a SAN, and a trusted CA that has keyCertSign but no basic constraints.
    // HTTP and Kafka clients set this, because released versions accept such certificates.
    bool accepts_legacy;
};

// `sent` is the peer's certificate list, leaf first, and must not be empty. Errors: ERR_INVALID
// "tls: failed to verify certificate: x509: …".
bool tls_policy_check(const struct tls_policy *policy, STACK_OF(X509) * sent, struct err *err);
