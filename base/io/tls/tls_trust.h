// SPDX-License-Identifier: Apache-2.0
// tls_trust.h: the trust store: the CAs that peers' certificates are verified against.
//
// Every protocol uses it, through tls_policy.h. Parsing the system's bundle takes tens of
// milliseconds, so equal sets of CAs are one object, and a CA is parsed when a handshake needs it.
//
// The system's CAs are those that Go reads: the file SSL_CERT_FILE, or the first of the usual
// bundles, and every file in the directories of SSL_CERT_DIR, or in the usual ones. Unlike in Go,
// a change counts without a restart.
//
// Thread: core; tls_trust_anchors on any thread, while a reference is held.
#pragma once
#include <gnutls/gnutls.h>

#include "base/core/map.h"
#include "base/io/loop/io.h"
#include "base/io/tls/tls_anchors.h"

#define TLS_TRUST_CHECK_INTERVAL DUR_SECONDS(1)  // of the system's files
#define TLS_TRUST_KEPT           DUR_MINUTES(10) // after its last use
#define TLS_TRUSTS_MAX           1024

struct tls_trust; // an immutable set of CAs

struct tls_trusts { // of one environment
    struct map by_pem;
    struct tls_trust *system; // NULL: not read yet
    struct buf system_paths;  // that were looked at for it, each ended by a NUL
    uint64_t system_stamp;    // of those paths
    mono_ns checked_at;
};

void tls_trusts_free(struct tls_trusts *all); // NULL is fine

// These return a reference, never NULL. Blocks that are no certificates are skipped.
struct tls_trust *tls_trust_of_pem(struct env_uv *e, str pem);
struct tls_trust *tls_trust_of_system(struct env_uv *e);
void tls_trust_unref(struct tls_trust *t); // NULL is fine

const char *tls_trust_id(const struct tls_trust *t); // equal only for equal CAs; hexadecimal

struct tls_anchors *tls_trust_anchors(struct tls_trust *t); // borrowed
// For a server, which names the CAs when it asks for a client's certificate.
void tls_trust_add_to(const struct tls_trust *t, gnutls_certificate_credentials_t to);

// ---- between the files ---------------------------------------------------------------------

struct tls_trusts *tls_trusts_of(struct env_uv *e);
struct tls_trust *tls_trust_ref(struct tls_trust *t);
bool tls_trust_next_certificate(str *pem, str *ret_block); // false: none is left
