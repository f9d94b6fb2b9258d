// SPDX-License-Identifier: Apache-2.0
// roster.h: the other members of a cluster of vmalerts, and the last report of each.
//
// Every member polls every other one, ROSTER_POLLS times in a timeout. A member is away once it has
// let the timeout pass, or has failed twice in a row. Our own address may be among theirs. Members
// that come, go or conflict with this one are logged here.
#pragma once
#include "base/service/discovery/sd_finder.h"
#include "vmalert/cluster/report.h"

#define ROSTER_PEERS_MAX   256 // addresses
#define ROSTER_POLLS       5
#define ROSTER_REPORT_PATH "/api/v1/cluster/report"

enum peer_state { PEER_UNKNOWN, PEER_PRESENT, PEER_AWAY, PEER_SELF };

struct peer {
    struct roster *roster;
    const struct roster_search *search; // that found it; NULL: it was given
    struct arena mem;
    str url, shown;
    struct report report; // the last one
    enum peer_state state;
    bool is_current;       // the state is newer than the last roster_refresh
    bool is_lost;          // its search does not find it any more
    unsigned failures;     // in a row
    char *error;           // heap; why it is away
    const char *conflict;  // what it has that it should not; NULL: nothing
    mono_ns same_files_at; // when its rule files last matched ours, or it appeared
    bool has_other_files;  // for longer than a timeout, which a reload of all members may take
    struct http_call *call;
    mono_ns polled_at;
    struct timer timer;
};

struct roster_options {
    struct sd_hub *hub;
    const struct report *own;
    const struct httpconf *conf;
    dur_ns timeout;
    void (*on_change)(void *owner); // may set a timer, and nothing else
    void *owner;
};

struct roster {
    struct env *env;
    struct roster_options opt;
    struct peer *peers[ROSTER_PEERS_MAX];
    size_t count;
    struct list searches;
    mono_ns refreshed_at;
    uint64_t caller_life; // of the last member that polled us while it was unknown
    mono_ns caller_seen_at;
};

void roster_init(struct roster *r, const struct roster_options *opt);
void roster_done(struct roster *r);

// "host:8880", "https://host/prefix", "srv+name"; borrowed. Errors: a bad URL, ERR_LIMIT.
bool roster_add_url(struct roster *r, str url, struct err *err);
// Whoever this finds, at `url`. Errors: those of sd_finder_new.
bool roster_add_search(struct roster *r, struct sd_finder_options finder, struct sd_url url,
                       struct err *err);

void roster_tidy(struct roster *r); // forgets those that are lost and away

// Polls all addresses now, for a decision that must not rest on old reports.
void roster_refresh(struct roster *r);
// Has each address, or each present member, responded or failed since the start and the refresh?
bool roster_is_current(const struct roster *r);
bool roster_are_present_current(const struct roster *r);

// A member polls us. It may be starting, or at an address that discovery has not found yet.
void roster_note_caller(struct roster *r, uint64_t life);
bool roster_has_unknown_caller(const struct roster *r);

bool roster_is_disabled(const struct roster *r); // it was given no address and no search
uint64_t roster_present(const struct roster *r); // numbers, ours included

// "member 3 at http://… is away: connection refused"
str roster_explain_absence(const struct roster *r, unsigned number, struct arena *mem);

// A request to a peer. Of `request`, url is what follows the peer's; the credentials are added.
struct http_call *roster_request(const struct peer *p, struct http_request request,
                                 http_done_fn *on_done, void *owner);
// Is there a response, with status 200? *err is what came beside it.
bool roster_check_response(const struct http_response *response, struct err *err);
