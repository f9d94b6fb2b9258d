// SPDX-License-Identifier: Apache-2.0
// pages.h: the requests of the web UI, below /api/v2/pages/. They change with it; ui/api.js has the
// types of the responses.
//
//   changes      responds when something has changed                   census.h
//   alerts       the groups on the screen, and totals over all         survey.h
//   acknowledge  the alerts of a card as it was displayed              survey.h
//   failures     the notifications that are failing on any peer        inquiries.h
//   silences     the silences on the screen
//   routes       the routes that match some labels
//   why          each peer's decisions about a group, and what is next inquiries.h
//   preview      a group's alerts in its receiver's templates
//   members      the state of each peer                                inquiries.h, census.h
//
// None of them takes a slot of --web.get-concurrency, so that many open screens keep no program
// from reading. Those that wait have limits of their own.
// Thread: core. Without requests nothing is done.
#pragma once
#include "alertmanager/api/api.h"
#include "alertmanager/api/pages/census.h"
#include "alertmanager/api/pages/inquiries.h"

#define PAGES_PATH             "/api/v2/pages/"
#define PAGES_WATCHERS_MAX     512 // that wait for a change; further ones are answered at once
#define PAGES_SURVEYS_MAX      256 // that wait for their turn; further ones are refused
#define PAGES_WINDOW_MAX       200 // groups or silences in one answer
#define PAGES_ANSWER_BYTES_MAX ((size_t)32 << 20)

struct pages {
    struct am *am;
    struct census census;
    struct channel *channel; // NULL: no cluster
    struct inquiries inquiries;
    struct list surveys; // the first one is under way
    size_t survey_count, watcher_count;
};

struct pages *pages_new(struct am *am);
void pages_free(struct pages *p); // when no request is left

// ---- operations --------------------------------------------------------------------------------

void pages_get_changes(struct web_request *r, str id);
void pages_get_alerts(struct web_request *r, str id);
void pages_post_acknowledge(struct web_request *r, str id);
void pages_get_failures(struct web_request *r, str id);
void pages_get_silences(struct web_request *r, str id);
void pages_get_routes(struct web_request *r, str id);
void pages_get_why(struct web_request *r, str id);
void pages_post_preview(struct web_request *r, str id);
void pages_get_members(struct web_request *r, str id);

// ---- what they share ---------------------------------------------------------------------------

// A response is one object. It has the authenticated user, and the time: a browser's clock may be
// wrong.
struct json_writer pages_answer_begin(struct web_request *r);
void pages_answer_end(struct web_request *r, struct json_writer *w);

// Members of an object.
void pages_put_flag(struct json_writer *w, const char *key, bool is_so); // only if it is so
void pages_put_time(struct json_writer *w, const char *key, time_ns t);  // or a duration: in ms
void pages_put_hash(struct json_writer *w, const char *key, uint64_t hash);
// "suppressions": the silences, the inhibiting alert and the time intervals that suppress these
// labels on that route.
void pages_put_suppressions(struct json_writer *w, struct am *am, struct labels *labels,
                            const struct route *route);

// The part of a list that is asked for: `limit` items, a third of them before the one that is
// looked at. That is the one with the id `around`, or, where it has gone, the one at place `at`.
struct pages_window {
    str around;
    size_t at, limit;
};

struct pages_window pages_window_read(const struct url_params *p);
size_t pages_window_from(const struct pages_window *w, size_t total);

// The labels of the parameters name=…&value=…, a reference. NULL: answered with the error.
struct labels *pages_labels_read(struct web_request *r);

// A group, whether it has alerts now or not: those labels, and the parameter `route`.
struct pages_group {
    const struct route *route; // until the loop's next turn
    struct labels *labels;     // a reference
    str key;                   // in the request's arena
    struct group *live;        // NULL: it has no alerts here
};

bool pages_group_read(struct web_request *r, struct pages_group *ret); // false: answered
// The same on all members, and after a restart. No route: a group of the reader's own making.
uint64_t pages_group_id(const struct route *route, const struct labels *labels);
// Names a group and its receiver between peers, whose routes may differ.
uint64_t pages_subject_id(str group_key, str receiver);

struct pages_notification {
    const struct nflog_entry *entry; // NULL: there was none
    time_ns sent_at;                 // the entry may have been renewed since
};

// The latest notification about a group to the receiver's i-th integration, by any peer.
struct pages_notification pages_last_notification(struct am *am, const struct route *route,
                                                  const struct labels *labels, size_t i);
void pages_put_integration(struct json_writer *w, str kind, uint32_t idx); // "webhook[0]"

// ---- between peers (pages_members.c) -----------------------------------------------------------

// The first byte of a question.
#define PAGES_QUESTION_SIGHT     's'
#define PAGES_QUESTION_DECISIONS 'd'
#define PAGES_QUESTION_FAILURES  'f'

// Asks all members, this one too, and ends the answer with what they say, as "members".
void pages_ask_members(struct web_request *r, const struct json_writer *begun, str question);
void pages_on_question(void *owner, struct question *q);
void pages_put_decisions(struct json_writer *w, struct am *am, str question); // pages_why.c
void pages_put_failures(struct json_writer *w,
                        const struct am_delivery *delivery); // pages_failures.c
