// SPDX-License-Identifier: Apache-2.0
// stages.h: the decisions of the pipeline as pure functions, and the state they share.
#pragma once
#include "base/core/map.h"
#include "base/trace/span.h"
#include "notify/pipeline.h"

struct pipeline {
    struct pipeline_options opt;
    struct list flushes;
    struct map deliveries; // under way, by what the log knows them as
    uint64_t seed;         // of the map's hashes
    struct sendings *sendings, own_sendings;
};

static inline struct span *stage_span(const struct span *parent, const char *name, size_t alerts)
{
    if (!parent)
        return NULL;
    struct span *s = span_child(parent, SPAN_INTERNAL, name);
    span_set_int(s, "alerting.alerts.count", alerts);
    return s;
}

// ---- stage_mute.c ------------------------------------------------------------------------------

#define MUTE_SLICE 1024 // questions in one loop turn, at most

// How far muting has come; zeroed before the first slice.
struct muting_at {
    size_t next, kept; // of the alerts, in the pass under way
    bool is_inhibition_done;
    const struct span *parent; // of the spans of its stages
    struct span *span;         // of the pass under way; for whoever gives up to end
};

// Puts muted alerts behind the others, off the list, in upstream's order; counts and notes them
// unless `suppressed` is NULL. False: the slice is over; to be called again with the same list in
// another turn.
bool stage_mute(const struct pipeline *p, struct notify_group *group, time_ns now,
                struct notify_alerts *alerts, struct muting_at *at, uint64_t *suppressed);

// ---- stage_dedup.c -----------------------------------------------------------------------------

struct dedup_input {
    const struct notify_log_entry *entry; // NULL: none
    const struct notify_alert *alerts;
    size_t count;
    dur_ns repeat_interval;
    bool send_resolved;
    time_ns now;
};

// Why to notify, or NOTIFY_NONE (upstream: DedupStage.needsUpdate). Sets are compared by sorting:
// n log n in the number of alerts.
enum notify_reason stage_dedup(const struct dedup_input *in, struct arena *scratch);

// What a message says, as the log records it.
struct news {
    // Hashes, in the order of the message, but those in doubt before the other resolved ones; one
    // block from news_from.
    uint64_t *firing, *resolved;
    size_t firing_count, resolved_count;
    size_t unconfirmed_count; // of the firing ones
    size_t owed_end_count;    // of the resolved ones
    time_ns start_owed_since; // 0: none. An older entry does not know that one of them fires again
    time_ns end_owed_since;   // the same: the end that an older entry has is of an earlier time
};

// Takes alerts off the list that are news only if this entry (NULL: none) knows them as firing, and
// of which it does not: those that are unconfirmed, and those whose end was told.
void stage_leave_out(struct notify_alerts *alerts, const struct notify_log_entry *entry,
                     struct arena *scratch);

// hashes[count] receives them; without those that are left out.
struct news news_from(const struct notify_alerts *alerts, const struct notify_log_entry *entry,
                      uint64_t *hashes, struct arena *scratch);

// Ends that the log knows as told and of which this message says nothing stay known. Senders repeat
// an end for a while (15 minutes); without this, an alert that had left its group would come back
// with its old end, and that would be told once more beside the alerts that still fire.
#define NEWS_ENDS_KEPT_MAX 32 // a record with more may not fit into a gossip packet
// Not those of alerts that were left out of the message and have begun anew since: that may have
// been told before a restart, and then another end is owed.
void news_keep_ends(struct news *news, const struct notify_alerts *alerts,
                    const struct notify_log_entry *before, struct arena *mem);

// The same decision about hashes; alerts and count are not looked at.
enum notify_reason stage_dedup_news(const struct dedup_input *in, const struct news *news,
                                    struct arena *scratch);

// notify_message.key, from what all peers know alike: whom it is for, which entry of the log (NULL:
// none) it will replace, which alerts fire since when, and which ends are new. In mem.
//
// Since when, because a message may have been told without anybody's log knowing: if the alert ends
// then and comes back, that is another message.
str message_key(const struct notify_log_key *key, const struct notify_log_entry *entry,
                const struct notify_alert *alerts, size_t count, struct arena *mem);

// Are all items of `part` in `whole`? Both in any order.
bool hashes_are_subset(const uint64_t *part, size_t part_count, const uint64_t *whole,
                       size_t whole_count, struct arena *scratch);

uint64_t *sort_hashes(const uint64_t *hashes, size_t count, struct arena *mem); // a copy
bool has_hash(const uint64_t *sorted, size_t count, uint64_t hash);

// ---- stage_ends.c: for integration.hears_muted_ends --------------------------------------------

// Ends that muting took off, of alerts that this entry (NULL: none) knows as told, come back to the
// list, as its last. Right after muting.
void stage_take_back_ends(struct notify_alerts *alerts, const struct notify_log_entry *entry,
                          struct arena *mem);

// The memos of the entry that replaces `before` (NULL: none): these, and what was told and still
// fires, though muted now. In mem.
const struct notify_memo *stage_note_muted(const struct notify_alerts *alerts,
                                           const struct notify_log_entry *before,
                                           const struct notify_memo *memos, size_t *count,
                                           struct arena *mem);

// ---- stage_retry.c -----------------------------------------------------------------------------

// Delay before the next attempt after `failures` failed ones: 500 ms × 1.5ⁿ up to 60 s, ±50 %.
dur_ns retry_backoff(struct env *env, uint32_t failures);
// From the end of an attempt that took so long. Chance does not shorten it for a slow receiver.
dur_ns retry_pause(struct env *env, uint32_t failures, dur_ns took);

// ---- delivery.c: one integration's way through wait, dedup, attempt and log ---------------------

// How long a receiver has to answer, also where the flush ends before. Where a service needs
// longer, the proxies and balancers in front of it have answered in its place: a minute is their
// usual end.
#define ANSWER_TIME DUR_SECONDS(60)

struct delivery;

struct delivery_hooks { // never called inside delivery_start
    void (*on_done)(void *owner, bool ok, const struct err *err);
    void (*on_overdue)(void *owner); // the deadline has passed, but it goes on waiting
    void *owner;
    const struct span *span; // of the flush, which outlives the delivery
};

// `alerts` is what the group is to tell, muting done; looked at, not kept. NULL: the log says that
// it was told already, or all is muted; no hook is called.
struct delivery *delivery_start(struct pipeline *p, struct notify_group *group,
                                const struct integration *integration,
                                const struct notify_alerts *alerts, time_ns now, mono_ns deadline,
                                const struct delivery_hooks *hooks);
void delivery_cancel(struct delivery *d);

uint32_t delivery_position(const struct pipeline *p); // members that go before us
dur_ns delivery_wait(const struct pipeline *p, uint32_t position);
// After the attempt under way it ends, however that ends. False: none is; to be cancelled.
bool delivery_retire(struct delivery *d);
