// SPDX-License-Identifier: Apache-2.0
// http_client_internal.h: the state that the files of the HTTP client share.
//
// http_client.c moves a call through its states and drives curl. Each other file owns one part of
// struct http_call and declares that part in its header.
#pragma once
#include "base/io/http_client/http_auth.h"
#include "base/io/http_client/http_client.h"
#include "base/io/http_client/http_dial.h"
#include "base/io/http_client/http_poll.h"
#include "base/io/http_client/http_proxy.h"
#include "base/io/http_client/http_queues.h"
#include "base/io/http_client/http_redirect.h"
#include "base/io/http_client/http_request.h"
#include "base/io/http_client/http_response.h"
#include "base/io/http_client/http_tls.h"
#include "base/io/http_client/http_transfer.h"

struct http_client {
    struct env_uv *env;
    struct http_auth *auth;
    struct http_queues queues;
    struct unresponsive_addrs unresponsive;
    struct list calls;    // struct http_call.in_client
    struct list finished; // calls that curl has finished, whose owners have not been called yet
    uint32_t call_count;
    bool is_closing;

    // Limits on the work done in one loop iteration.
    struct http_poll poll;
    struct timer pump_timer; // starts more calls in the next iteration
    uint32_t started_count;  // the weight of the calls started since pump_timer fired

    CURLM *multi;
    struct timer curl_timer;
    struct timer idle_timer;  // closes the kept connections; set only while there is no call
    mono_ns burst_kept_until; // MONO_NEVER: none of the kept connections is from a burst
    struct buf sockets;       // enum socket_state, a byte for each descriptor
};

enum call_state {
    CALL_ENDING,      // ended without a transfer; the owner is called in the next iteration
    CALL_AUTHORIZING, // waits for a token or a secret
    CALL_QUEUED,
    CALL_RESOLVING,
    CALL_TRANSFERRING,
    CALL_FINISHED, // curl is done with the transfer
};

struct http_call {
    struct http_client *client;
    struct env_uv *env;
    http_done_fn *on_done;
    void *owner;
    const struct httpconf *conf; // NULL: none
    struct http_pool *pool;      // NULL: none
    enum call_state state;
    struct timer deadline; // in CALL_ENDING it fires at once
    struct list in_client;
    struct list link;         // http_queue.waiting, http_client.finished or auth_fetch.waiters
    struct http_queue *queue; // the queue in which the call waits or counts as in flight
    struct arena mem;

    struct call_request request;
    struct call_redirects redirects;
    struct call_credentials credentials;
    struct call_tls tls;
    struct call_proxy proxy;
    struct call_dial dial;
    struct call_transfer transfer;
    struct call_response response;
    struct err err;
};

// Continues a call whose token or secret request has ended.
void http_call_authorize(struct http_call *call);
void http_client_socket_closed(struct http_client *c, int fd);
