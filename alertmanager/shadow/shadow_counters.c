// SPDX-License-Identifier: Apache-2.0
// Sums the notification counters of the source's processes. They only inform, since the two
// sides flush at different moments.
#include "alertmanager/config/receivers/kinds.h"
#include "alertmanager/shadow/shadow_internal.h"

struct scrape {
    struct process process;
    double started_at_s, member_count;
    bool is_alertmanager;
};

size_t shadow_kind_of(str name)
{
    size_t kind = 0;
    while (kind < RECEIVER_KIND_COUNT && !str_eq(RECEIVER_KIND_BY_ID[kind]->ops->name, name))
        kind++;
    return kind;
}

static void add_to_kind(double counts[RECEIVER_KIND_COUNT], str labels, double value)
{
    const str key = S("integration=\"");
    str name = str_skip(str_skip(labels, str_find_str(labels, key)), key.n);
    size_t kind = shadow_kind_of(str_slice(name, 0, str_find(name, '"')));
    if (kind < RECEIVER_KIND_COUNT)
        counts[kind] += value;
}

// The requests are counted, because alertmanager_notifications_total includes resolutions that
// send_resolved has suppressed.
static void read_sample(struct scrape *to, str line)
{
    str series, text, name, labels;
    double value;
    if (!str_cut_last(line, ' ', &series, &text) || !str_to_f64(text, &value) ||
        !(value >= 0 && value < 9e9))
        return;
    str_cut(series, '{', &name, &labels);
    to->is_alertmanager |= str_starts(name, S("alertmanager_"));
    if (str_is_one_of(name, "process_start_time_seconds alertmanager_cluster_peer_info"))
        to->process.id += xxh64(line);
    if (str_eq(name, S("process_start_time_seconds")))
        to->started_at_s = value;
    else if (str_eq(name, S("alertmanager_cluster_members")))
        to->member_count = value;
    else if (str_eq(name, S("alertmanager_notification_requests_total")))
        add_to_kind(to->process.requests, labels, value);
    else if (str_eq(name, S("alertmanager_notification_requests_failed_total")))
        add_to_kind(to->process.failed, labels, value);
}

// A new process takes the place of the one that was seen longest ago. Its counters count from now,
// or from 0 if it is younger than the shadow.
static struct process *find_process(struct shadow *s, const struct scrape *scrape)
{
    struct process *all = s->counters.processes, *oldest = all;
    for (struct process *p = all; p < all + SHADOW_PROCESSES_MAX; p++) {
        if (p->last_poll && p->id == scrape->process.id)
            return p;
        if (p->last_poll < oldest->last_poll)
            oldest = p;
    }
    time_ns started_at = MIN((time_ns)(scrape->started_at_s * 1e9), scrape->process.seen_at);
    s->counters.newest_start = MAX(s->counters.newest_start, started_at);
    *oldest = started_at > s->started_at ? (struct process){0} : scrape->process;
    return oldest;
}

static double increase(double before, double now) // a reload may reset a counter
{
    return now >= before ? now - before : now;
}

uint64_t shadow_read_counters(struct shadow *s, str metrics)
{
    struct counters *c = &s->counters;
    struct scrape scrape = {{.last_poll = s->poll.number, .seen_at = env_now(s->env)},
                            .member_count = 1};
    for (str line; metrics.n;) {
        str_cut(metrics, '\n', &line, &metrics);
        read_sample(&scrape, line);
    }
    if (!scrape.is_alertmanager) {
        if (s->poll.metrics_error.code == ERR_NONE)
            err_set(&s->poll.metrics_error, ERR_INVALID, "/metrics is not an Alertmanager's");
        return (uint64_t)1 << SHADOW_PROCESSES_MAX;
    }
    struct process *p = find_process(s, &scrape);
    for (size_t i = 0; i < RECEIVER_KIND_COUNT; i++) {
        double failed = increase(p->failed[i], scrape.process.failed[i]);
        c->of[i].source += increase(p->requests[i], scrape.process.requests[i]) - failed;
        c->of[i].source_failed += failed;
    }
    *p = scrape.process;
    c->member_count = scrape.member_count;
    return (uint64_t)1 << (p - c->processes);
}

// A process that was last seen before another one started may have been replaced by it.
size_t shadow_peers_seen(const struct shadow *s)
{
    const struct counters *c = &s->counters;
    size_t count = 0;
    for (const struct process *p = c->processes; p < c->processes + SHADOW_PROCESSES_MAX; p++)
        count += p->last_poll && p->seen_at >= c->newest_start &&
                 (double)(s->poll.number - p->last_poll) < SHADOW_POLLS_PER_PEER * c->member_count;
    return count;
}
