// SPDX-License-Identifier: Apache-2.0
// api.h: the HTTP API, version 2 (spec: Alertmanager HTTP §4–§8).
//
// Files: api.c (operations, answers), api_media.c (media types of a request), api_decode.c and
// api_values.c (bodies: Go's JSON rules and texts), api_query.c (parameters), api_json.c (objects),
// api_post.c (alerts in), api_alerts.c and api_groups.c (alerts out), api_silences.c, api_status.c,
// api_decisions.c, api_receiver_test.c, api_acks.c, api_history.c.
//
// Nothing is kept per alert. Lists hold references to what they show and are made in pieces, as the
// client takes them. Large bodies are decoded by a worker and stored slice by slice.
#pragma once
#include "alertmanager/api/web.h"
#include "base/text/json/json.h"
#include "base/text/json/json_writer.h"
#include "base/text/regex/regex.h"
#include "base/text/web/url.h"

#define API_WORKER_BODY_BYTES   ((size_t)128 << 10) // a longer body is decoded by a worker
#define API_DECODING_BYTES_FREE ((size_t)2 << 20)
#define API_PUT_SLICE           1024                // alerts stored per loop turn
#define API_LIST_SLICE          1024                // alerts looked at per loop turn
#define API_SORT_SLICE          8192                // groups moved per loop turn while sorting
#define API_PIECE_BYTES         ((size_t)128 << 10) // of a list's answer, about
#define API_ERRORS_BYTES_MAX    ((size_t)64 << 10)  // of the joined messages about invalid alerts
#define API_MATCHERS_MAX        1000                // in the parameters of one request

// Its requests have a limit of their own, so a slow history keeps no program from listing alerts.
#define HISTORY_PATH "/api/v2/history"

struct api {
    struct am *am;
    time_ns created_at;
    struct list requests; // of web.h
    size_t get_slots, history_query_count;
    struct pages *pages;        // pages/pages.h
    struct regex *cors_origins; // NULL: no page of another origin may call
    struct log log;             // component=api version=v2
};

struct api *api_new(struct am *am);
void api_free(struct api *a);                        // NULL is fine
void api_abandon_all(struct api *a);                 // open requests; the same
void am_serve(void *owner, struct http_exchange *x); // http_server_options.handle; owner: the am
void am_prepare(const void *owner, struct http_exchange *x); // and its .prepare

// ---- answers (api.c) ---------------------------------------------------------------------------

void api_serve(struct web_request *r); // a path below /api/v2/

void api_reply_json(struct web_request *r, int status, str body); // the line end included
// A JSON array that is made in pieces, as the client takes them. The first one is made at once: a
// short list is answered whole. Part of its owner, zeroed but for the first three.
struct api_list {
    // Puts items until the text is `full` bytes long. False: that was all.
    bool (*put)(void *owner, struct json_writer *w, size_t full);
    void (*free)(void *owner); // when the answer was taken, or the client is gone
    void *owner;
    struct buf first; // piece; freed before the owner is
    bool is_begun, needs_comma;
};
void api_reply_list(struct web_request *r, struct api_list *l);
// May a list of `count` items collect one more? A short one always may.
bool api_list_has_room(const struct am *am, size_t count, size_t item_bytes);
void api_reply_empty(struct web_request *r, int status);
void api_reply_accepted(struct web_request *r); // to posted alerts: 200, and what senders may mark
// The same if `count` new alerts were rejected for lack of memory: 429.
void api_reply_shed(struct web_request *r, size_t count, str cause);
void api_reply_no_memory(struct web_request *r); // 503: nothing of the request was taken
void api_reply_text(struct web_request *r, int status, str text); // as a JSON string
// {"code":…,"message":…}; codes above 599 go out as 422.
void api_reply_code(struct web_request *r, int code, str message);

// Content-Type and Accept (api_media.c). False: answered with what is wrong.
bool api_check_media(struct web_request *r);

// ---- bodies (api_decode.c) ---------------------------------------------------------------------

struct api_problem {
    int code; // 0: none
    str message;
};

struct api_drafts {
    struct alert_draft *items;
    size_t count;
};

// Memory for decoding a body, reserved in the budget until api_decoding_end. Any thread. False:
// there is no room. What needs less than API_DECODING_BYTES_FREE always has room, so that known
// alerts are refreshed whatever else fills the budget.
enum api_decoder { DECODER_PLAIN, DECODER_TREE }; // plain_alerts.h, or the functions below
struct api_decoding {
    struct budget *budget;
    uint64_t bytes;
};
bool api_decoding_begin(struct api_decoding *d, enum api_decoder decoder, str body);
void api_decoding_end(struct api_decoding *d);

// Pure functions over the body: they may run on a worker. What they return lives in mem and in the
// body. False: *ret_problem says why.
bool api_decode_alerts(str body, struct arena *mem, struct api_drafts *ret,
                       struct api_problem *ret_problem);
bool api_decode_silence(str body, struct arena *mem, struct silence_input *ret,
                        struct api_problem *ret_problem);

// api_values.c. strfmt's date-times: RFC 3339 and its looser relatives. The empty text is 1970.
// Errors: Go's.
bool api_parse_time(str text, struct zoned_time *ret, struct err *err);
// An absolute URI or an absolute path. *last_origin begins empty and borrows from the text: it
// saves checking the same scheme, host and port in the next call.
bool api_uri_is_valid(str text, str *last_origin);

// ---- parameters (api_query.c) ------------------------------------------------------------------

struct api_query {
    struct arena mem; // holds all of it
    struct url_params params;
    struct matchers filter, receiver_matchers;
    struct regex *receiver; // NULL: any
    bool active, silenced, inhibited, muted;
};

// Reads what lists of alerts and groups have in common. False: answered with the error.
bool api_query_read(struct web_request *r, struct api_query *q);
void api_query_done(struct api_query *q);
// Does it let everything pass?
bool api_query_is_plain(const struct api_query *q);

bool api_param_bool(const struct url_params *p, str name, bool fallback);
// All values of a parameter as matchers. The error is the parser's.
bool api_param_matchers(struct am *am, const struct url_params *p, str name, struct arena *mem,
                        struct matchers *ret, struct err *err);

// The parameter `fingerprint`, in hexadecimal digits, if *ret_is_given. Error: ERR_SYNTAX.
bool api_param_fingerprint(const struct url_params *p, bool *ret_is_given, uint64_t *ret,
                           struct err *err);

bool api_query_has_receiver(const struct api_query *q, const struct config_receiver *receiver);
bool api_query_has_labels(const struct api_query *q, const struct labels *labels);
bool api_receiver_matches(const struct matchers *m, const struct config_receiver *receiver);

// ---- objects (api_json.c) ----------------------------------------------------------------------

// What an alert is held back by, at this moment. Borrowed until the next question.
struct api_alert_status {
    struct silence_ids silenced_by;
    const struct alert *inhibited_by; // NULL: by none
    const str *muted_by;              // names of intervals, of the group it is shown in
    size_t muted_by_count;
    const struct ack *ack; // NULL: it is not acknowledged
};

void api_alert_status(struct am *am, const struct alert *a, time_ns now,
                      struct api_alert_status *ret);
// Does the query want alerts of that status?
bool api_query_has_status(const struct api_query *q, const struct api_alert_status *s);

void json_put_api_alert(struct json_writer *w, struct am *am, const struct alert *a,
                        const struct config_receiver *const *receivers, size_t receiver_count,
                        const struct api_alert_status *status);
void json_put_labels(struct json_writer *w, const struct labels *l);
void json_put_strs(struct json_writer *w, const str *items, size_t count);
void json_put_fingerprint(struct json_writer *w, uint64_t fingerprint);
void json_put_ack_members(struct json_writer *w, const struct ack *ack); // of an open object
void json_put_silence(struct json_writer *w, const struct silence *s, time_ns now);
void json_put_decided(struct json_writer *w, struct cluster *cluster, const struct decided *d);
void json_put_str_map(struct json_writer *w, const struct yaml_str_map *map);

// ---- acknowledgements (api_acks.c) -------------------------------------------------------------

bool api_require_acks(struct web_request *r); // false: the request has its response
// Sets the author, the comment and ends_at from the body of a POST. Errors name the member.
bool api_ack_read_terms(struct web_request *r, const json *body, struct ack_request *request,
                        struct err *err);

// ---- operations --------------------------------------------------------------------------------

void api_get_alerts(struct web_request *r, str id);
void api_post_alerts(struct web_request *r, str id);
void api_get_groups(struct web_request *r, str id);
void api_get_status(struct web_request *r, str id);
void api_get_health_problems(struct web_request *r, str id); // ours, for the status page
void api_get_decisions(struct web_request *r, str id);       // ours, for `amtool why`
void api_get_receivers(struct web_request *r, str id);
void api_test_receiver(struct web_request *r, str id); // ours, for `amtool receivers test`
void api_get_silences(struct web_request *r, str id);
void api_post_silences(struct web_request *r, str id);
void api_get_silence(struct web_request *r, str id);
void api_delete_silence(struct web_request *r, str id);
void api_get_acks(struct web_request *r, str id);
void api_post_acks(struct web_request *r, str id);
void api_delete_ack(struct web_request *r, str id);
void api_get_history(struct web_request *r, str id);
void api_get_history_summary(struct web_request *r, str id);
