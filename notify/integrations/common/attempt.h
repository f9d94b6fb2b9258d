// SPDX-License-Identifier: Apache-2.0
// attempt.h: one delivery attempt of an integration that speaks HTTP: a request, or several in a
// row.
//
// An integration gives begin() (integration_ops) and what follows each answer. Each of these ends
// in exactly one of: attempt_send (another request), attempt_succeed, attempt_fail, attempt_judge.
// After it the attempt belongs to this file again: nothing of it may be touched.
//
// Errors stick: a->err keeps the first one, and what is rendered or read after it is empty, so that
// an integration makes its whole message and looks once:
//
//   static void webex_begin(struct notify_attempt *a)
//   {
//       const struct webex_conf *c = a->integration->conf;
//       struct json_writer w = attempt_json(a);
//       ...
//       if (attempt_failed(a))
//           attempt_fail(a, FAIL_FOR_GOOD, FAILURE_OTHER);
//       else
//           attempt_send(a, &(struct attempt_request){.url = url, .body = attempt_body(a)},
//           answer);
//   }
#pragma once
#include "base/text/json/json_writer.h"
#include "base/text/web/secrets.h"
#include "notify/integrations/common/integrations.h"
#include "notify/integrations/common/retrier.h"
#include "notify/templates/texts.h"

#define ATTEMPT_FILE_BYTES_MAX     ((size_t)64 << 10) // of a secret or URL that a file holds
#define ATTEMPT_RESPONSE_BYTES_MAX ((size_t)1 << 20)  // of an answer

struct notify_attempt;

// `response` lives until the function returns; its body may be copied to a->mem.
typedef void attempt_response_fn(struct notify_attempt *a, const struct http_response *response);
typedef void attempt_fn(struct notify_attempt *a);

struct notify_attempt {
    const struct integration *integration;
    struct notify_message message;
    struct arena *mem;          // the message's: lives as long as the attempt
    const struct tpldata *data; // of all alerts of the message; but see attempt_make_data
    struct texts texts;         // what the message says: text_main(&a->texts, "text", conf->text)
    struct err err;             // the first failure
    struct buf body;            // what attempt_json and the integration put here; in mem
    void *state;                // the integration's own between its requests; in mem

    // For the next attempt (struct notify_memo); kept when it is delivered.
    const struct notify_memo *memos;
    size_t memo_count;

    // This file's own.
    notify_done_fn *on_done;
    void *owner;
    struct http_call *call;
    struct span *span; // of the call
    attempt_response_fn *on_response;
    attempt_fn *on_no_response, *on_waited;
    struct attempt_timeout {
        const char *name; // "webhook"; NULL: an error does not speak of it
        dur_ns after;     // 0: none that ends before the attempt's deadline
    } timeout;
    struct secrets secrets;      // that it has read or sent; no error or witness shows them
    const struct httpconf *http; // of the last request; its secrets are added when they are needed
    str method, url, prefix;
    bool is_url_shown;
    dur_ns retry_after;      // as the last answer wished
    bool is_begun;           // begin() has returned
    bool is_request_started; // the first one
    bool is_unanswered;      // the last one; a gateway's word about a server's silence is no answer
    int status;              // of the response to the last one; 0: none
    struct timer timer;      // of an end inside of it, or of attempt_wait
    struct notify_result result;
};

// ---- integration_ops.start and .cancel ---------------------------------------------------------

struct notify_attempt *attempt_start(const struct integration *integration,
                                     const struct notify_message *m, notify_done_fn *on_done,
                                     void *owner);
void attempt_cancel(struct notify_attempt *a);

// ---- making a message --------------------------------------------------------------------------

// Sets a->data to that of the message's first alerts.
void attempt_make_data(struct notify_attempt *a, size_t alert_count);

static inline bool attempt_failed(const struct notify_attempt *a)
{
    return a->err.code != ERR_NONE;
}

// Renders a text that says where the message goes; one that cannot be rendered fails the attempt.
// What the message says is rendered by texts.h. Empty after a failure. The result lives in a->mem.
str attempt_render(struct notify_attempt *a, str text);

// A value or, where `file` is given, the trimmed content of that file. The error of
// reading is wrapped in `usage`: "read url_file: open x: no such file or directory"; NULL: it
// stands alone.
str attempt_read(struct notify_attempt *a, str value, str file, const char *usage);
// The same for a secret, which is then masked in the error of the attempt.
str attempt_secret(struct notify_attempt *a, str value, str file, const char *usage);

// A text cut for the service; a cut is logged ("Truncated <what>").
str attempt_truncate(struct notify_attempt *a, str text, size_t runes_max, const char *what);

str attempt_group_hash(struct notify_attempt *a); // hex SHA-256 of the group key

static inline bool attempt_is_resolved(const struct notify_attempt *a) // all alerts are over
{
    return str_eq(a->data->status, S("resolved"));
}

// Puts JSON into the empty a->body; attempt_body ends it with the newline of Go's encoder.
struct json_writer attempt_json(struct notify_attempt *a);
str attempt_body(struct notify_attempt *a);

// ---- sending -----------------------------------------------------------------------------------

struct attempt_request {
    str method; // empty: POST
    str url;
    str content_type; // empty: application/json; sent with bodies and POST
    const struct http_header *headers;
    size_t header_count;
    str body;
    struct http_long_body long_body; // in its place; the owner is the attempt
    struct attempt_timeout timeout;  // as configured; it does not prolong the attempt's deadline
    const struct httpconf *http;     // NULL: the integration's
    str user_agent;                  // empty: the context's
    bool needs_body;   // the body of a 2xx decides the outcome, so a broken body is no response
    bool is_url_shown; // in errors, without a password; otherwise "<redacted>"
    str prefix;        // put in front of the error where there is no answer
    attempt_fn *on_no_response; // instead of failing then; a->err says why
};

// Where there is no answer the attempt fails and is tried again: `Post "<redacted>": <cause>`.
// A redirect that would drop the body fails it until the next flush.
void attempt_send(struct notify_attempt *a, const struct attempt_request *r,
                  attempt_response_fn *on_response);
// Goes on after a pause, with no request under way.
void attempt_wait(struct notify_attempt *a, dur_ns delay, attempt_fn *on_waited);

// ---- ending ------------------------------------------------------------------------------------

enum attempt_verdict { FAIL_FOR_GOOD, FAIL_AND_RETRY };

void attempt_succeed(struct notify_attempt *a);
// With a->err, which has been set.
void attempt_fail(struct notify_attempt *a, enum attempt_verdict verdict, enum notify_failure why);
// With a->err, before any request: the message cannot be made with so many alerts.
void attempt_fail_too_large(struct notify_attempt *a);
// The answer's body says how many seconds the service wishes not to be asked; the longest wish of
// an answer counts.
void attempt_retry_after(struct notify_attempt *a, double seconds);
// Looks at the status (retrier.h). The error's text is wrapped in `prefix` ("channel \"x\"") unless
// that is empty.
void attempt_judge(struct notify_attempt *a, const struct retrier *r,
                   const struct http_response *response, str prefix);
// attempt_judge with nothing but 429 and 5xx tried again and the whole answer as details.
void attempt_judge_plain(struct notify_attempt *a, const struct http_response *response);
