// SPDX-License-Identifier: Apache-2.0
// net.h: datagrams, and streams of TCP or TLS.
#pragma once
#include "base/env/addr.h"
#include "base/env/env.h"

struct stream_events {
    void (*on_open)(void *owner); // a dial has connected, or a STARTTLS handshake has finished
    void (*on_data)(void *owner, str data); // the next bytes, split at arbitrary points
    // The stream has ended and is freed. ERR_NONE means that the peer closed it cleanly.
    void (*on_close)(void *owner, const struct err *why);
};

// bind->port 0 picks a port. Errors: ERR_NETWORK ("listen udp 10.0.0.1:9094: address in use").
static inline struct udp *env_udp_open(struct env *e, const struct addr *bind, udp_fn *on_datagram,
                                       void *owner, struct addr *ret_bound, struct err *err)
{
    return e->ops->udp_open(e, bind, on_datagram, owner, ret_bound, err);
}

// Sends a datagram of at most 65,507 bytes. It may be lost, delayed, duplicated or reordered.
static inline void env_udp_send(struct env *e, struct udp *u, const struct addr *to, str datagram)
{
    e->ops->udp_send(u, to, datagram);
}

static inline void env_udp_close(struct env *e, struct udp *u)
{
    if (u)
        e->ops->udp_close(u);
}

// on_accept must either call env_stream_events on the new stream or close it.
static inline struct listener *env_listen(struct env *e, const struct addr *bind,
                                          accept_fn *on_accept, void *owner, struct addr *ret_bound,
                                          struct err *err)
{
    return e->ops->listen(e, bind, on_accept, owner, ret_bound, err);
}

static inline void env_listener_close(struct env *e, struct listener *l)
{
    if (l)
        e->ops->listener_close(l);
}

// Never returns NULL: a failure to connect is reported through on_close.
static inline struct stream *env_dial(struct env *e, const struct addr *to,
                                      const struct stream_events *events, void *owner)
{
    return e->ops->dial(e, to, events, owner);
}

// Loads the certificates and keys that `conf` names; the files are reloaded when they change.
// Streams remain valid after the result is freed. Errors: ERR_INVALID (not a certificate, a key
// that does not match the certificate …), ERR_NOT_FOUND, ERR_IO, ERR_LIMIT.
static inline struct tls *env_tls_new(struct env *e, const struct tlsconf *conf, struct err *err)
{
    return e->ops->tls_new(e, conf, err);
}

static inline void env_tls_free(struct env *e, struct tls *tls)
{
    if (tls)
        e->ops->tls_free(tls);
}

// Whether PEM `certificates` are usable as CAs or, with a `key`, as a client's certificate.
static inline bool env_tls_is_usable(struct env *e, str certificates, const str *key)
{
    return e->ops->tls_is_usable(e, certificates, key);
}

// TLS streams differ from plain ones as follows:
// - on_accept and on_open are called after the handshake, which has a deadline. Nothing may be
//   written earlier.
// - The data of each env_stream_write is sent in separate TLS records.
// - A close by the peer without close_notify is an error (ERR_NETWORK, "unexpected EOF").
static inline struct listener *env_listen_tls(struct env *e, const struct addr *bind,
                                              struct tls *server, accept_fn *on_accept, void *owner,
                                              struct addr *ret_bound, struct err *err)
{
    return e->ops->listen_tls(e, bind, server, on_accept, owner, ret_bound, err);
}

// `head` is written to the stream just before on_open. It may be empty.
static inline struct stream *env_dial_tls(struct env *e, const struct addr *to, struct tls *client,
                                          str head, const struct stream_events *events, void *owner)
{
    return e->ops->dial_tls(e, to, client, head, events, owner);
}

// Upgrades an open plain stream to TLS (STARTTLS), as server or client according to `tls`. Only a
// dialled stream can be a client. on_open is called again after the handshake, and nothing may be
// written until then. Call this at the point of the protocol after which the peer may send no more
// plain text. The caller must discard any bytes that it has received beyond that point, or plain
// text that an attacker injected would be taken as the peer's (RFC 3207 §6). Later input is either
// decrypted or ends the stream.
static inline void env_stream_starttls(struct env *e, struct stream *s, struct tls *tls)
{
    e->ops->stream_starttls(s, tls);
}

static inline void env_stream_events(struct env *e, struct stream *s,
                                     const struct stream_events *events, void *owner)
{
    e->ops->stream_events(s, events, owner);
}

static inline void env_stream_write(struct env *e, struct stream *s, str data)
{
    e->ops->stream_write(s, data);
}

static inline size_t env_stream_pending(struct env *e, const struct stream *s) // bytes unsent
{
    return e->ops->stream_pending(s);
}

// Sends the pending data, then closes the stream. No further event is delivered.
static inline void env_stream_close(struct env *e, struct stream *s)
{
    if (s)
        e->ops->stream_close(s);
}
