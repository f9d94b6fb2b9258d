// SPDX-License-Identifier: Apache-2.0
// stream.h: the stream state shared by stream_uv.c, listen_uv.c and stream_tls.c. Private to
// base/io.
//
// States: DIALLING -> [SHAKING ->] OPEN -> [CLOSING ->] GONE.
// - SHAKING: the TLS handshake, before on_accept or on_open. env_stream_starttls also moves an OPEN
//   stream here and back.
// - CLOSING: the owner has closed the stream. Pending data is flushed, the write side is shut down,
//   and input is discarded for a moment. Closing a socket with unread data would reset the
//   connection, which could destroy the last bytes sent.
// - GONE: only libuv's close callback is outstanding.
#pragma once
#include "base/io/net/accept.h"
#include "base/io/tls/tls.h"

#define HANDSHAKE_TIMEOUT   DUR_SECONDS(10)
#define HANDSHAKES_OPEN_MAX 256 // per listener; above it the oldest is dropped

enum stream_state { STREAM_DIALLING, STREAM_SHAKING, STREAM_OPEN, STREAM_CLOSING, STREAM_GONE };

struct stream {
    uv_tcp_t handle;
    uv_connect_t connect;
    uv_shutdown_t shutdown;
    struct list link; // env_uv.streams
    struct env_uv *env;
    enum stream_state state;
    struct stream_events events;
    void *owner;
    struct addr peer;
    bool has_events;
    bool has_written;
    bool has_ended;  // the peer has closed its side, or reading has stopped
    bool starts_tls; // SHAKING: the handshake begins when `timer` fires
    size_t dropped;  // bytes read while CLOSING
    // The timer's meaning depends on the state. OPEN and DIALLING: it reports `failure` from the
    // event loop. SHAKING: it is the handshake deadline. CLOSING: it limits the time for sending
    // pending data and for waiting until the peer closes.
    struct timer timer;
    int failure;         // a negative libuv error code; 0: none
    const char *failing; // the operation that failed: "dial", "read", "write"

    struct tls_session *tls;   // NULL: plain
    struct listener *listener; // set during the handshake of an accepted stream
    struct buf head;           // the first bytes to send after a dialled TLS handshake
    struct err *why;           // the cause of the end, if it is not a system call error
};

struct listener {
    struct acceptor acceptor;
    struct http_server_counts counts; // required by the acceptor, but never read
    struct list link;                 // env_uv.listeners
    struct env_uv *env;
    accept_fn *fn;
    void *owner;
    struct tls *tls; // NULL: plain
    size_t shaking_count;
    uv_idle_t last_handle; // its close callback frees the listener
};

// ---- stream_uv.c ---------------------------------------------------------------------------

struct stream *stream_new(struct env_uv *e, enum stream_state state);
void stream_opened(struct stream *s); // starts reading on a connected stream
void stream_write_raw(struct stream *s, str data);
// Ends the stream and calls on_close. Never call it from a function that the owner has called.
void stream_end(struct stream *s);
void stream_fail_later(struct stream *s, const char *failing, int failure);
void stream_set_timer(struct stream *s, dur_ns delay);
void stream_destroy(struct stream *s);

// ---- listen_uv.c ---------------------------------------------------------------------------

void listener_hand_over(struct listener *l, struct stream *s); // passes an open stream to on_accept

// ---- stream_tls.c --------------------------------------------------------------------------

void stream_tls_start(struct stream *s); // begins the handshake on a connected stream
void stream_tls_read(struct stream *s, str ciphertext); // in SHAKING or OPEN
void stream_tls_eof(struct stream *s);                  // the connection ended without close_notify
void stream_tls_write(struct stream *s, str data);      // only in OPEN
void stream_tls_goodbye(struct stream *s);
