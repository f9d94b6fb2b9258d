// SPDX-License-Identifier: Apache-2.0
// tls_anchors.h: a set of CAs for OpenSSL, each parsed when a chain first names it.
//
// OpenSSL 3.0 needs most of a millisecond to parse a certificate, and a process meets few of the
// system's CAs. So only the subjects are read in advance.
#pragma once
#include <openssl/x509_vfy.h>

#include "base/core/buf.h"

struct tls_anchors {
    X509_STORE *store; // of those that were needed; NULL: not initialised
    struct buf items;
    size_t count;
};

void tls_anchors_init(struct tls_anchors *all);
void tls_anchors_done(struct tls_anchors *all);

void tls_anchors_add(struct tls_anchors *all, str pem_block); // a damaged one is skipped
// Puts those into the store that the verification of a chain with this certificate may look for.
void tls_anchors_prepare(struct tls_anchors *all, const X509 *certificate);
