// SPDX-License-Identifier: Apache-2.0
#include "notify/delivery/receiver_failures.h"

#include "base/core/containers/hash.h"
#include "base/core/memory/alloc.h"

#define LOG_EVERY                DUR_HOURS(1)
#define GIVEN_UP_NAMES_BYTES_MAX 500
// Within this time after a reload, the groups that still wait have failed again.
#define RELOAD_GRACE DUR_MINUTES(2)
// A receiver that was untried for less than this, and fails again, has failed throughout.
#define SAME_FAILURE_WITHIN DUR_MINUTES(2)

void receiver_failures_init(struct receiver_failures *o, struct env *env)
{
    *o = (struct receiver_failures){.env = env, .seed = env_random(env)};
}

static void forget_waiting(struct receiver_failure *x)
{
    map_each (char, key, &x->waiting)
        mem_free(key);
    map_clear(&x->waiting);
}

static void failure_free(struct receiver_failure *x)
{
    forget_waiting(x);
    map_done(&x->waiting);
    mem_free(x->receiver);
    mem_free(x->integration);
    mem_free(x->error);
    buf_done(&x->given_up_names);
    mem_free(x);
}

void receiver_failures_done(struct receiver_failures *o)
{
    map_each (struct receiver_failure, x, &o->items)
        failure_free(x);
    map_done(&o->items);
}

// ---- finding -----------------------------------------------------------------------------------

#define NAME_BYTES 64 // enough for "mattermost[4294967295]"

static str put_name(const struct integration *in, char room[NAME_BYTES])
{
    struct buf name = {.p = room, .cap = NAME_BYTES, .max = NAME_BYTES};
    buf_printf(&name, "%.*s[%u]", STR(in->ops->name), in->idx);
    return buf_str(&name);
}

bool receiver_failure_is_of(const struct receiver_failure *x, const struct integration *in)
{
    char room[NAME_BYTES];
    return str_eq(str_c(x->receiver), in->receiver) &&
           str_eq(str_c(x->integration), put_name(in, room));
}

static bool is_of(const void *item, const void *key)
{
    return receiver_failure_is_of(item, key);
}

static uint64_t hash_of(const struct receiver_failures *o, str receiver, str integration)
{
    return hash_mix(hash_seeded(o->seed, receiver), hash_seeded(o->seed, integration));
}

static uint64_t hash_of_integration(const struct receiver_failures *o, const struct integration *in)
{
    char room[NAME_BYTES];
    return hash_of(o, in->receiver, put_name(in, room));
}

static struct receiver_failure *find(const struct receiver_failures *o,
                                     const struct integration *in)
{
    if (o->items.count == 0) // the usual case
        return NULL;
    return map_find(&o->items, hash_of_integration(o, in), is_of, in);
}

const struct receiver_failure *receiver_failures_find(const struct receiver_failures *o,
                                                      const struct integration *in)
{
    return find(o, in);
}

bool receiver_failure_is_untried(const struct receiver_failures *o,
                                 const struct receiver_failure *x)
{
    return !x->has_given_up && env_mono(o->env) >= x->untried_from;
}

static bool is_key(const void *item, const void *key)
{
    return str_eq(str_c(item), *(const str *)key);
}

// ---- events ------------------------------------------------------------------------------------

#define TIME_BYTES 64

static str put_time(time_ns t, char room[TIME_BYTES])
{
    struct buf text = {.p = room, .cap = TIME_BYTES, .max = TIME_BYTES};
    buf_put_time(&text, t, 0, 3);
    return buf_str(&text);
}

static struct receiver_failure *begin(struct receiver_failures *o, const struct integration *in,
                                      time_ns started_at)
{
    char room[NAME_BYTES];
    struct receiver_failure *x = mem_new(struct receiver_failure);
    x->receiver = mem_dup(in->receiver);
    x->integration = mem_dup(put_name(in, room));
    x->since = x->shown_since = started_at;
    map_insert(&o->items, hash_of_integration(o, in), x);
    return x;
}

static void forget(struct receiver_failures *o, struct receiver_failure *x)
{
    map_remove_item(&o->items, hash_of(o, str_c(x->receiver), str_c(x->integration)), x);
    failure_free(x);
}

static void end_if_over(struct receiver_failures *o, struct receiver_failure *x)
{
    if (!x->is_taking || x->waiting.count > 0)
        return;
    char time[TIME_BYTES];
    log_info(&o->env->log, "Notifications to the receiver succeed again",
             LOG_C("receiver", x->receiver), LOG_C("integration", x->integration),
             LOG_STR("failed_since", put_time(x->since, time)),
             LOG_INT("failed_attempts", x->attempts));
    forget(o, x);
}

void receiver_failures_attempt_failed(struct receiver_failures *o, const struct integration *in,
                                      str group_key, time_ns started_at, const struct err *why)
{
    struct receiver_failure *x = find(o, in);
    if (!x)
        x = begin(o, in, started_at);
    // A receiver that fails for a second on Monday and on Friday has not failed for four days.
    else if (!x->has_given_up && env_mono(o->env) - SAME_FAILURE_WITHIN >= x->untried_from)
        x->since = x->shown_since = started_at;
    x->attempts++;
    x->untried_from = MONO_NEVER;
    x->is_taking = false;
    mem_free(x->error);
    x->error = mem_dup(err_str(why));
    uint64_t hash = hash_seeded(o->seed, group_key);
    if (!map_find(&x->waiting, hash, is_key, &group_key))
        map_insert(&x->waiting, hash, mem_dup(group_key));
}

void receiver_failures_group_failing_since(struct receiver_failures *o,
                                           const struct integration *in, time_ns since)
{
    struct receiver_failure *x = find(o, in);
    if (x)
        x->shown_since = MIN(x->shown_since, since);
}

static void stop_waiting_for_group(struct receiver_failures *o, struct receiver_failure *x,
                                   str group_key)
{
    char *key = map_remove(&x->waiting, hash_seeded(o->seed, group_key), is_key, &group_key);
    if (key && x->waiting.count == 0)
        x->untried_from = env_mono(o->env);
    mem_free(key);
    end_if_over(o, x);
}

void receiver_failures_delivered(struct receiver_failures *o, const struct integration *in,
                                 str group_key)
{
    struct receiver_failure *x = find(o, in);
    if (!x)
        return;
    x->is_taking = true;
    stop_waiting_for_group(o, x, group_key);
}

void receiver_failures_delivered_by_peer(struct receiver_failures *o,
                                         const struct notify_log_key *key, time_ns at)
{
    const struct integration_ops ops = {.name = key->integration};
    const struct integration in = {.ops = &ops, .receiver = key->receiver, .idx = key->idx};
    const struct receiver_failure *x = find(o, &in);
    if (x && at >= x->since)
        receiver_failures_delivered(o, &in, key->group_key);
}

void receiver_failures_test_delivered(struct receiver_failures *o, const struct integration *in)
{
    receiver_failures_delivered(o, in, S("")); // a test belongs to no group
}

static void add_name(struct buf *names, str name)
{
    for (str rest = buf_str(names); rest.n;) {
        if (str_eq(str_trim(str_take_until(&rest, ',')), name))
            return;
    }
    if (str_ends(buf_str(names), S("…")))
        return;
    bool has_room = names->n + name.n <= GIVEN_UP_NAMES_BYTES_MAX;
    buf_printf(names, "%s%.*s", names->n ? ", " : "", STR(has_room ? name : S("…")));
}

void receiver_failures_given_up(struct receiver_failures *o, const struct integration *in,
                                str alertname)
{
    struct receiver_failure *x = find(o, in);
    if (!x)
        return;
    x->has_given_up = true;
    if (alertname.n)
        add_name(&x->given_up_names, alertname);
}

void receiver_failures_no_longer_owed(struct receiver_failures *o, const struct integration *in,
                                      str group_key)
{
    struct receiver_failure *x = find(o, in);
    if (x)
        stop_waiting_for_group(o, x, group_key);
}

void receiver_failures_log_flush(struct receiver_failures *o, const struct log *log,
                                 const struct notify_group *group, size_t alert_count,
                                 const struct err *err)
{
    mono_ns now = env_mono(o->env);
    time_ns since = env_now(o->env);
    uint64_t attempts = 0, waiting = 0;
    bool is_due = false;
    for (size_t i = 0; i < group->integration_count; i++) {
        struct receiver_failure *x = find(o, group->integrations[i]);
        if (!x)
            continue;
        since = MIN(since, x->since);
        attempts += x->attempts;
        waiting = MAX(waiting, x->waiting.count);
        if (complaint_raise_every(&x->flushes, now, LOG_EVERY))
            is_due = true;
    }
    char time[TIME_BYTES];
    log_write(log, is_due || waiting == 0 ? LOG_ERROR : LOG_DEBUG, LOG_WHERE,
              S("Notify for alerts failed"),
              LOG_ATTRS(LOG_STR("aggrGroup", group->group_key),
                        LOG_STR("receiver", group->receiver), LOG_INT("num_alerts", alert_count),
                        LOG_ERR(err), LOG_STR("failed_since", put_time(since, time)),
                        LOG_INT("failed_attempts", attempts), LOG_INT("waiting_groups", waiting)));
}

void receiver_failures_reloaded(struct receiver_failures *o,
                                bool (*is_there)(void *owner, const struct receiver_failure *),
                                void *owner)
{
    map_each (struct receiver_failure, x, &o->items) {
        forget_waiting(x);
        x->untried_from = MIN(x->untried_from, env_mono(o->env) + RELOAD_GRACE);
        complaint_withdraw(&x->flushes); // the next failure shows whether an edit has helped
        if (!is_there(owner, x))
            forget(o, x);
    }
}
