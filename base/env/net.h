// SPDX-License-Identifier: Apache-2.0
// net.h: datagrams, and streams of TCP or TLS.
#pragma once
#include "base/env/addr.h"
#include "base/env/env.h"

struct stream_events {
    void (*on_open)(void *owner);           // dialled: connected; and see env_stream_starttls
    void (*on_data)(void *owner, str data); // any piece of the byte stream
    // The stream is gone. ERR_NONE: the other side closed after a clean end.
    void (*on_close)(void *owner, const struct err *why);
};

// bind->port 0 picks a port. Errors: ERR_NETWORK ("listen udp 10.0.0.1:9094: address in use").
static inline struct udp *env_udp_open(struct env *e, const struct addr *bind, udp_fn *on_datagram,
                                       void *owner, struct addr *ret_bound, struct err *err)
{
    return e->ops->udp_open(e, bind, on_datagram, owner, ret_bound, err);
}

// Fire and forget: may be lost, late, doubled, reordered. At most 65,507 bytes.
static inline void env_udp_send(struct env *e, struct udp *u, const struct addr *to, str datagram)
{
    e->ops->udp_send(u, to, datagram);
}

static inline void env_udp_close(struct env *e, struct udp *u)
{
    if (u)
        e->ops->udp_close(u);
}

// An accepted stream must get its events inside on_accept (env_stream_events) or be closed there.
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

// Never NULL: a failed dial is an on_close.
static inline struct stream *env_dial(struct env *e, const struct addr *to,
                                      const struct stream_events *events, void *owner)
{
    return e->ops->dial(e, to, events, owner);
}

// Reads what the description names and keeps it for the streams that are made with it; files are
// read again when they change. Errors: ERR_INVALID (not a certificate, key and certificate do not
// belong together …), ERR_NOT_FOUND, ERR_IO, ERR_LIMIT. Freeing it leaves its streams alone.
static inline struct tls *env_tls_new(struct env *e, const struct tlsconf *conf, struct err *err)
{
    return e->ops->tls_new(e, conf, err);
}

static inline void env_tls_free(struct env *e, struct tls *tls)
{
    if (tls)
        e->ops->tls_free(tls);
}

// TLS streams differ from plain ones in this: they are accepted, and open, after the handshake
// (which has a deadline); nothing may be written before; what one env_stream_write was given
// travels in TLS records of its own; the other side's end without the goodbye that TLS demands is
// an error (ERR_NETWORK "unexpected EOF").
static inline struct listener *env_listen_tls(struct env *e, const struct addr *bind,
                                              struct tls *server, accept_fn *on_accept, void *owner,
                                              struct addr *ret_bound, struct err *err)
{
    return e->ops->listen_tls(e, bind, server, on_accept, owner, ret_bound, err);
}

// `head` is what the stream begins with, written right before on_open; empty: nothing.
static inline struct stream *env_dial_tls(struct env *e, const struct addr *to, struct tls *client,
                                          str head, const struct stream_events *events, void *owner)
{
    return e->ops->dial_tls(e, to, client, head, events, owner);
}

// Goes on with TLS on an open plain stream (STARTTLS and its like): as server or client, as the
// description behind `tls` says; a client may be given only to a dialled stream. on_open comes
// (again) after the handshake, nothing may be written before. Each side calls it at a moment when
// the other may say nothing more in plain. What the owner was handed before is plain text: bytes
// behind the words that led here must be thrown away, or an attacker's plain text is taken for the
// other side's (RFC 3207 §6). What comes from here on is decrypted or ends the stream.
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

// No event comes any more; what was written before is still sent, then the stream ends.
static inline void env_stream_close(struct env *e, struct stream *s)
{
    if (s)
        e->ops->stream_close(s);
}
