// SPDX-License-Identifier: Apache-2.0
// tls_anchors.h: a set of trusted certificates, each parsed when a chain first names it.
//
// OpenSSL 3.0 takes almost a millisecond to parse a certificate, and a process needs few of the
// system's CAs. So only the subjects are read in advance. A signature can take as long to verify,
// and a server sends the same chain on each connection. So the good signatures are remembered.
// Thread: any, once the set is complete.
#pragma once
#include <openssl/x509.h>
#include <uv.h>

#include "base/core/buf.h"
#include "base/text/codec/digest.h"

#define TLS_SIGNATURES_MAX 64 // signatures whose digests collide replace each other

struct tls_anchors {
    struct buf items;
    size_t count;
    size_t parsed_count;
    uint8_t signatures[TLS_SIGNATURES_MAX][SHA256_BYTES]; // digests of a certificate and its issuer
    size_t verified_count; // the good signatures that were not remembered
    uv_mutex_t lock;       // guards the lazy parsing and the signatures
};

void tls_anchors_init(struct tls_anchors *all);
void tls_anchors_done(struct tls_anchors *all);

void tls_anchors_add(struct tls_anchors *all, str pem_block); // skips a damaged certificate

// The next certificate with that subject, or NULL. *cursor starts at 0. Borrowed from the set.
X509 *tls_anchors_next(struct tls_anchors *all, const X509_NAME *subject, size_t *cursor);

// Returns true if the key of `issuer`, which may be any certificate, has signed `certificate`.
bool tls_anchors_verify(struct tls_anchors *all, X509 *certificate, const X509 *issuer);
