// SPDX-License-Identifier: Apache-2.0
// tls.h: TLS over GnuTLS, without sockets: bytes from the wire in, bytes for the wire out.
//
//   stream_uv.c ── ciphertext ──► session ── plaintext ──► the stream's owner
//               ◄── session.out ──        ◄── tls_session_write ──
//
// A `struct tls` holds the settings and certificates of a client or server (base/model/tlsconf.h).
// Its files are checked before each handshake and reloaded if they have changed. If they are
// invalid, for example half replaced, the previous ones stay active and one warning is logged per
// change.
// A server offers what Go's crypto/tls offers (docs/internals/network.md); a client has
// GnuTLS' defaults.
// Cost: a handshake takes 1 to 3 ms on the core thread with 2048-bit RSA, and less with ECDSA.
// Memory: about 40 KiB per session.
#pragma once
#include <gnutls/abstract.h>
#include <gnutls/gnutls.h>

#include "base/env/addr.h"
#include "base/env/env.h"
#include "base/model/tlsconf.h"

struct tls_creds { // a snapshot of the certificate, key and CAs
    uint32_t refs; // one for the struct tls, and one per session
    gnutls_certificate_credentials_t handle;
    struct tls_trust *trust; // NULL: no chain is verified
    // Copies of the handle's own. A client may have no chain, and a server's key is not copied.
    gnutls_pcert_st *chain;
    unsigned chain_count;
    gnutls_privkey_t key;
};

#define TLS_FILES 3 // the certificate, the key and the CAs

struct tls {
    struct env *env;
    uint32_t refs;
    struct arena mem; // holds `conf`
    struct tlsconf conf;
    gnutls_priority_t priority;
    // The configured cipher suites for each kind of key. They replace `priority` once a version
    // below TLS 1.3 has been negotiated. NULL: none is configured for that kind.
    gnutls_priority_t rsa_priority, ecdsa_priority;
    struct tls_creds *creds;    // the latest valid credentials
    uint64_t stamps[TLS_FILES]; // from the last check, even if the files were invalid
};

struct tls *tls_new(struct env *env, const struct tlsconf *conf, struct err *err);
void tls_free(struct tls *t); // releases one reference
bool tls_is_usable(struct env *env, str certificates, const str *key);

// ---- handshakes ----------------------------------------------------------------------------

// What the handshake of one GnuTLS session may negotiate, and which peers it accepts. The sessions
// below and those of microhttpd both use it. It must outlive its session, and must not move.
// Thread: init and done on the core thread; all else on the session's thread.
struct tls_handshake {
    struct tls *tls;
    struct tls_creds *creds; // those that were current at init
    struct buf server_name;  // the name that a client expects in the server's certificate
    struct buf client_name;  // the common name of a verified client, or else its first SAN
    struct err rejection;    // why the peer's certificate was rejected
};

void tls_handshake_init(struct tls_handshake *h, struct tls *t);
void tls_handshake_done(struct tls_handshake *h);
// Configures a new session, and takes over its user pointer.
void tls_handshake_apply(struct tls_handshake *h, gnutls_session_t session);

// ---- sessions ------------------------------------------------------------------------------

struct tls_session;

// A client without a server_name expects the address `peer` in the server's certificate.
struct tls_session *tls_session_new(struct tls *t, const struct addr *peer);
void tls_session_free(struct tls_session *s);
// Overrides a client's server_name for this session. Call it before the handshake.
void tls_session_set_server_name(struct tls_session *s, str name);

enum tls_step {
    TLS_MORE,   // more input is needed
    TLS_OPENED, // the handshake is done; returned once
    TLS_DATA,   // *ret_data is one record's plaintext, valid until the next call
    TLS_END,    // the peer sent close_notify
    TLS_FAILED, // *err is set; any alert for the peer is in the output buffer
};

// Supplies received bytes. The caller must then call tls_session_next until it returns TLS_MORE,
// TLS_END or TLS_FAILED, and keep the bytes valid until then.
void tls_session_feed(struct tls_session *s, str ciphertext);
enum tls_step tls_session_next(struct tls_session *s, str *ret_data, struct err *err);

// Call only after TLS_OPENED. A record holds at most 16 KiB, all from the same write.
bool tls_session_write(struct tls_session *s, str data);
void tls_session_goodbye(struct tls_session *s);

// Returns the ciphertext to send. The caller clears the buffer after sending it.
struct buf *tls_session_out(struct tls_session *s);

// ---- private to this directory ------------------------------------------------------------------

// tls_creds.c: returns the credentials for a new session, reloading the files if they have changed.
struct tls_creds *tls_creds_current(struct tls *t);
bool tls_creds_load(struct tls *t, struct err *err);
// Rejects a key that is too short for Go. Errors: ERR_INVALID "tls: insecure key of 512 bits".
bool tls_check_key_strength(gnutls_pubkey_t key, struct err *err);
bool tls_creds_is_rsa(const struct tls_creds *c); // the kind of a server's key
void tls_creds_unref(struct tls_creds *c);

// Updates the hashes of the files that `conf` names, and returns whether one has changed. A file
// that does not respond counts as unchanged.
bool tls_stamps_update(struct env *env, const struct tlsconf *conf, uint64_t stamps[TLS_FILES]);
