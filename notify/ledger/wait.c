// SPDX-License-Identifier: Apache-2.0
#include "notify/ledger/wait.h"

#define CHANGE_JITTER DUR_MS(2) // resends of one episode differ this much in changed_at

static dur_ns served_at(const struct wait *w, time_ns at)
{
    dur_ns running = w->state == WAIT_RUNNING ? MAX(sub_saturated(at, w->since), 0) : 0;
    return MAX(add_saturated(w->served, running), 0);
}

dur_ns wait_left(const struct wait *w, dur_ns length, time_ns now)
{
    return w->state == WAIT_OVER ? 0 : MAX(length - served_at(w, now), 0);
}

time_ns wait_ends_at(const struct wait *running, dur_ns length)
{
    return add_saturated(running->since, sub_saturated(length, running->served));
}

static bool has_fired_again(const struct wait *w, const struct wait_facts *f)
{
    return w->state == WAIT_RESOLVED || sub_saturated(f->changed_at, w->since) > CHANGE_JITTER;
}

bool wait_is_over(const struct wait *w, const struct wait_facts *facts)
{
    return w->state == WAIT_OVER && facts->restart_at <= w->since && !has_fired_again(w, facts);
}

// Returns whether an alert that returns at `at` keeps the time that it has served.
static bool is_in_time(const struct wait *w, dur_ns length, time_ns at)
{
    if (w->state != WAIT_RESOLVED) // no check has seen the resolution
        return w->state != WAIT_NONE && wait_left(w, length, at) > 0;
    return sub_saturated(at, w->since) < (w->is_flapping ? length : wait_left(w, length, at));
}

static struct wait after_resolution(struct wait w, const struct wait_facts *f, time_ns now)
{
    if (w.state == WAIT_RUNNING || w.state == WAIT_PAUSED)
        w = (struct wait){WAIT_RESOLVED, f->changed_at, served_at(&w, f->changed_at),
                          w.is_flapping};
    return is_in_time(&w, f->length, now) ? w : (struct wait){0};
}

static struct wait begin_episode(const struct wait *w, const struct wait_facts *f, time_ns now)
{
    bool returns = is_in_time(w, f->length, f->changed_at);
    // A wall clock that jumps ahead moves changed_at too, perhaps to before the end of a pause.
    if (returns && w->state == WAIT_RUNNING && f->changed_at <= now)
        return (struct wait){WAIT_RUNNING, f->changed_at,
                             add_saturated(w->served, sub_saturated(f->changed_at, w->since)),
                             true};
    return (struct wait){f->is_muted ? WAIT_PAUSED : WAIT_RUNNING, MIN(f->changed_at, now),
                         returns ? served_at(w, f->changed_at) : 0, returns};
}

struct wait wait_advance(struct wait w, const struct wait_facts *facts, time_ns now)
{
    w.since = MIN(w.since, now); // the wall clock may have been set back
    if (facts->restart_at > (w.state == WAIT_NONE ? facts->changed_at : w.since))
        w = (struct wait){facts->is_resolved ? WAIT_NONE : WAIT_RUNNING, now, 0, false};
    if (facts->is_resolved)
        return after_resolution(w, facts, now);
    if (w.state == WAIT_NONE || has_fired_again(&w, facts))
        w = begin_episode(&w, facts, now);
    if (w.state == WAIT_RUNNING && facts->is_muted)
        return (struct wait){WAIT_PAUSED, w.since, served_at(&w, now - facts->check_interval),
                             w.is_flapping};
    if (w.state == WAIT_PAUSED && !facts->is_muted)
        w = (struct wait){WAIT_RUNNING, w.since,
                          sub_saturated(w.served, sub_saturated(now, w.since)), w.is_flapping};
    if (w.state == WAIT_RUNNING && !facts->is_held && wait_left(&w, facts->length, now) == 0)
        return (struct wait){WAIT_OVER, now, 0, false};
    return w;
}

// ---- in the ledger -----------------------------------------------------------------------------

// A wait is stored as an episode in EPISODE_UNSENT, for which nothing is ever sent or logged. The
// other members hold the wait (docs/internals/wire/ledger.md), so the ledger's format needs no new
// kind.

#define WAITS_DESTINATION 0

static struct notify_log_key key_of(const struct notify_group *g)
{
    return (struct notify_log_key){g->group_key, S(""), g->receiver, S("wait"), LEDGER_IDX_NONE};
}

struct ledger_record *waits_find(const struct ledger *l, const struct notify_group *g)
{
    const struct notify_log_key key = key_of(g);
    return ledger_find(l, &key, WAITS_DESTINATION);
}

struct ledger_record *waits_add(struct ledger *l, const struct notify_group *g)
{
    const struct notify_log_key key = key_of(g);
    return ledger_add(l, &key, WAITS_DESTINATION);
}

static struct wait wait_from(const struct ledger_episode *e)
{
    if (e->state == EPISODE_NONE)
        return (struct wait){0};
    return (struct wait){WAIT_RUNNING + e->origin, e->at, e->starts_at, e->may_be_open};
}

struct wait waits_get(const struct ledger_record *waits, uint64_t hash)
{
    return waits ? wait_from(ledger_episode(waits, hash)) : (struct wait){0};
}

void waits_set(struct ledger_edit *edit, uint64_t hash, struct wait w, time_ns needed_until)
{
    struct ledger_episode *e = ledger_edit(edit, hash);
    struct wait old = wait_from(e);
    if (w.state != old.state || w.since != old.since)
        ledger_changed(edit->record);
    *e = (struct ledger_episode){
        .hash = hash,
        .state = w.state == WAIT_NONE ? EPISODE_NONE : EPISODE_UNSENT,
        .origin = w.state == WAIT_NONE ? 0 : w.state - WAIT_RUNNING,
        .at = w.since,
        .starts_at = w.served,
        .may_be_open = w.is_flapping,
        .seen_s = ledger_seconds(needed_until),
    };
}
