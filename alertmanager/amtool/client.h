// SPDX-License-Identifier: Apache-2.0
// client.h: requests to an Alertmanager's API, version 2.
//
// All requests of a command share one deadline, --timeout. Several requests may be in flight at
// once (client_start), but most commands send one at a time (client_do). A response lives in the
// arena of its call.
//
// Errors are worded like those of upstream's generated client: "[GET /alerts][400]
// getAlertsBadRequest "bad matcher format: x"", and for an unreachable server "Get "http://…": dial
// tcp …". For acknowledgements and the history, the error is the server's own message, or
// ERR_UNSUPPORTED.
#pragma once
#include "alertmanager/amtool/amtool.h"
#include "alertmanager/amtool/model.h"

enum client_op {
    CLIENT_GET_ALERTS,
    CLIENT_POST_ALERTS,
    CLIENT_GET_SILENCES,
    CLIENT_POST_SILENCES,
    CLIENT_GET_SILENCE,
    CLIENT_DELETE_SILENCE,
    CLIENT_GET_STATUS,
    // Only Tocsin has the following operations.
    CLIENT_GET_DECISIONS,
    CLIENT_GET_WHY,
    CLIENT_TEST_RECEIVER,
    CLIENT_GET_ACKS,
    CLIENT_POST_ACKS,
    CLIENT_DELETE_ACK,
    CLIENT_GET_HISTORY,
    CLIENT_GET_SUMMARY,
    CLIENT_GET_PAST_ALERTS,
    CLIENT_GET_MEMBERS,
    CLIENT_GET_SHADOW,
    CLIENT_POST_SHADOW,
};

#define CLIENT_RESPONSE_BYTES_MAX ((size_t)1 << 30) // enough for a million alerts

struct client {
    struct amtool *t;
    str base; // "http://localhost:9093/api/v2"
    const struct httpconf *conf;
    mono_ns deadline;
};

// Loads the connection settings. With --version-check it also requests the server's version, and
// adds a warning to the notes if it differs. Errors: ERR_INVALID, ERR_SYNTAX, ERR_NOT_FOUND …
bool client_open(struct client *c, struct amtool *t, struct err *err);

// One request and its response. The caller sets the members up to on_done and zeroes the rest.
struct client_call {
    enum client_op op;
    str id; // the ID of the silence or acknowledgement, if the path has one
    struct url_params query;
    str body;
    struct arena *mem;                     // holds the response
    void (*on_done)(struct client_call *); // set by client_do, as is `mem`, if that is used

    bool is_done;
    int status;        // the HTTP status; 0: no response
    const json *value; // the body of a 200 response; NULL: none
    struct err err;    // ERR_NONE on success; ERR_NOT_FOUND for a 404 that the API declares
    struct client *client;
    str url;
};

void client_start(struct client *c, struct client_call *call);
void client_do_all(struct client *c, struct client_call *calls, size_t count); // at the same time
bool client_do(struct client *c, struct client_call *call, struct err *err);
