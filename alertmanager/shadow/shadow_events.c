// SPDX-License-Identifier: Apache-2.0
// Compares the notifications in the source's events with the shadow's.
//
// A stream is the notifications of one group to one integration. Within it, those of the two sides
// that have the same alerts at about the same time are paired. Any other is explained only if, for
// each of its alerts, the other side has said the same or has a known reason not to.
#include "alertmanager/shadow/shadow_internal.h"
#include "base/text/json/json_reader.h"

#define TREE_BYTES_PER_BYTE 16 // the memory that parsed JSON may need
#define NEIGHBOURS_MAX      64 // the most notifications among which a counterpart is sought

enum cause { // a notification has the greatest cause among its alerts
    CAUSE_TIMING,
    CAUSE_REPEAT,
    CAUSE_DUPLICATE,
    CAUSE_START,
    CAUSE_NEVER_FIRED,
    CAUSE_MUTED,
    CAUSE_BRIEF,
    CAUSE_INHIBITION,
    CAUSE_PEERS,
    CAUSE_UNLISTED,
    CAUSE_UNKNOWN,
};

static const char *const EXPLANATIONS[CAUSE_UNKNOWN + 1] = {
    [CAUSE_TIMING] = "timing: the other side sent the same changes in other notifications",
    [CAUSE_REPEAT] = "repeat: the two sides repeat at different times",
    [CAUSE_DUPLICATE] = "duplicate: the source sent the same notification twice",
    [CAUSE_START] = "start: the alert was already firing when the shadow started",
    [CAUSE_NEVER_FIRED] = "resolution: the other side has no open notification of the alert",
    [CAUSE_MUTED] = "muted: the alert was silenced or inhibited when it resolved, or just after",
    [CAUSE_BRIEF] = "brief: the alert changed twice between two flushes",
    [CAUSE_INHIBITION] = SHADOW_LOST_INHIBITION,
    [CAUSE_PEERS] = "peers: only some of the source's peers listed the alert",
    [CAUSE_UNLISTED] = "unlisted: no poll saw the alert",
};

struct entry {
    struct notification n;
    uint64_t stream, content; // hashes
    bool is_paired;
    enum cause cause;
};

struct fact { // what one notification says about one alert
    struct mention alert;
    struct entry *entry;
    // The latest earlier fact about the alert from the other side, and from this one; or NULL.
    const struct fact *before, *previous;
};

struct comparer {
    struct shadow *shadow;
    struct arena *mem;
    VEC(struct entry) entries;
    dur_ns *tolerances; // parallel to the configuration's receivers
    struct events_compared result;
};

#define ORDER(a, b) (((a) > (b)) - ((a) < (b)))

// ---- reading -----------------------------------------------------------------------------------

static const struct integration *find_integration(const struct comparer *c,
                                                  const struct notification *n)
{
    const struct config_receiver *r = config_find_receiver(c->shadow->server.config, n->receiver);
    for (size_t i = 0; r && i < r->integration_count; i++) {
        defer(buf_done) struct buf name = {0};
        buf_printf(&name, "%.*s[%u]", STR(r->integrations[i]->ops->name), r->integrations[i]->idx);
        if (str_eq(buf_str(&name), n->integration))
            return r->integrations[i];
    }
    return NULL;
}

static void add_entry(struct comparer *c, struct notification n)
{
    struct entry e = {n,
                      hash_mix(hash_mix(xxh64(n.receiver), xxh64(n.integration)), xxh64(n.group)),
                      .cause = n.is_repeat ? CAUSE_REPEAT : CAUSE_TIMING};
    for (size_t i = 0; i < n.alerts.count; i++)
        e.content += hash_mix(n.alerts.items[i].fingerprint, 1 + n.alerts.items[i].is_resolved);
    vec_push_in(&c->entries, c->mem, e);
}

static uint64_t number_of(const json *object, const char *key) // protobuf's JSON has it as a string
{
    uint64_t number = 0;
    str_to_u64(json_str(json_get(object, str_c(key))), &number);
    return number;
}

static str read_group(struct comparer *c, const json *labels, struct arena *scratch)
{
    const json *pairs = json_get(labels, S("labels"));
    bool is_v1 = json_is_array(pairs);
    VEC(struct label) all = {0};
    json_each (v, is_v1 ? pairs : labels) {
        str name = is_v1 ? json_str(json_get(v, S("key"))) : json_key(v);
        if (all.count < ALERT_LABELS_MAX)
            vec_push_in(&all, scratch,
                        (struct label){name, json_str(is_v1 ? json_get(v, S("value")) : v)});
    }
    defer(labels_unref_p) struct labels *set =
        labels_get(c->shadow->server.labels, all.items, all.count);
    struct buf text = {.mem = scratch};
    buf_put_labels(&text, set);
    return arena_str(c->mem, buf_str(&text));
}

// The first schema has fingerprints only in `alerts`, which are those that were sent. In the second
// one that list includes muted alerts, and resolutions are listed regardless of send_resolved.
static void read_alerts(struct comparer *c, const json *v, struct notification *n)
{
    if (json_get(json_first(json_get(v, S("alerts"))), S("hash"))) {
        json_each (a, json_get(v, S("alerts"))) {
            const json *details = json_get(a, S("details"));
            vec_push_in(&n->alerts, c->mem,
                        (struct mention){number_of(details, "fingerprint"),
                                         json_bool(json_get(details, S("resolved")))});
        }
        return;
    }
    json_each (a, json_get(v, S("firingAlerts")))
        vec_push_in(&n->alerts, c->mem, (struct mention){number_of(a, "fingerprint"), false});
    const struct integration *in = find_integration(c, n);
    if (n->alerts.count > 0 && in && !in->send_resolved)
        return;
    json_each (a, json_get(v, S("resolvedAlerts")))
        vec_push_in(&n->alerts, c->mem, (struct mention){number_of(a, "fingerprint"), true});
}

static bool read_event(struct comparer *c, const json *event, struct arena *scratch)
{
    time_ns at = shadow_time_of(event, "@timestamp");
    if (at <= 0 || at > env_now(c->shadow->env) + DUR_DAYS(1))
        return false;
    c->result.from = MIN(c->result.from, at);
    c->result.until = MAX(c->result.until, at);
    const json *v = json_get(json_get(event, S("data")), S("notification"));
    if (!v)
        return true;
    const json *group = json_get(v, S("groupInfo")), *in = json_get(v, S("integration"));
    struct notification n = {
        .at = at,
        .receiver = arena_str(c->mem, json_str(json_get(group, S("receiverName")))),
        .integration = arena_printf(c->mem, "%.*s[%u]", STR(json_str(json_get(in, S("name")))),
                                    (unsigned)number_of(in, "index")),
        .group = read_group(c, json_get(group, S("groupLabels")), scratch),
        .is_repeat = str_contains(json_str(json_get(v, S("reason"))), S("REPEAT")),
    };
    dur_parse_go(json_str(json_get(v, S("repeatInterval"))), &n.repeat_interval, NULL);
    read_alerts(c, v, &n);
    add_entry(c, n);
    return n.alerts.count > 0 && n.alerts.items[0].fingerprint != 0;
}

static bool read_events(struct comparer *c, str events, struct err *err)
{
    defer(arena_done) struct arena scratch = {0};
    struct json_reader r = json_reader_of(events, &scratch);
    for (json_read_array(&r); json_read_item(&r); arena_clear(&scratch)) {
        str text = json_read_raw(&r);
        if (!budget_take(c->shadow->env->budget, BUDGET_WORK, text.n * TREE_BYTES_PER_BYTE))
            return err_set(err, ERR_BUDGET, "the memory budget has no room for these events");
        if (!read_event(c, json_parse(text, false, &scratch, NULL), &scratch))
            json_reader_fail(&r);
    }
    return json_read_end(&r) ||
           err_set(err, ERR_SYNTAX, "these are not events of Alertmanager's event recorder");
}

// ---- explaining --------------------------------------------------------------------------------

static int compare_changes(const void *x, const void *y)
{
    const struct change *a = x, *b = y;
    return ORDER(a->fingerprint, b->fingerprint) ?: ORDER(a->at, b->at) ?: ORDER(a->to, b->to);
}

// Searches back from all[i], among the changes of its alert.
static bool had_inhibitor(const struct change *all, size_t i, time_ns at)
{
    while (all[i].at > at && i > 0 && all[i - 1].fingerprint == all[i].fingerprint)
        i--;
    return all[i].to == LISTED_WITH_INHIBITOR;
}

// Looks for the cause in what the polls saw of the alert around the time of the notification.
static enum cause cause_in_polls(const struct shadow *s, const struct fact *f, dur_ns tolerance)
{
    const struct change *all = s->log.changes.items;
    const struct notification *n = &f->entry->n;
    const struct change end = {f->alert.fingerprint, .at = n->at + tolerance};
    size_t i = 0;
    for (size_t high = s->log.changes.count; i < high;) {
        size_t middle = (i + high) / 2;
        if (compare_changes(&all[middle], &end) <= 0)
            i = middle + 1;
        else
            high = middle;
    }
    if (i == 0 || all[--i].fingerprint != end.fingerprint ||
        (all[i].to < LISTED_ACTIVE && all[i].at < n->at - tolerance && !f->alert.is_resolved))
        return n->is_shadows ? CAUSE_UNKNOWN : CAUSE_UNLISTED;
    if (!n->is_shadows && had_inhibitor(all, i, n->at))
        return CAUSE_INHIBITION;
    for (; i > 0 && all[i - 1].fingerprint == end.fingerprint; i--) {
        bool is_afterwards = all[i].to == LISTED_NOT_AND_MUTED;
        bool has_ended_muted = all[i].to == LISTED_NOT && listing_is_muted(all[i - 1].to);
        if (f->alert.is_resolved && (is_afterwards || has_ended_muted))
            return CAUSE_MUTED;
        if (all[i].to == LISTED_BY_SOME && all[i].at <= n->at)
            return CAUSE_PEERS;
        if (all[i].at < n->at - tolerance)
            return CAUSE_UNKNOWN;
        // The muting may have ended just before the alert did, between the same two polls.
        if (has_ended_muted || (!is_afterwards && all[i].at - all[i - 1].at < tolerance))
            return CAUSE_BRIEF;
    }
    return CAUSE_UNKNOWN;
}

static bool agrees(const struct fact *f, const struct fact *other, dur_ns within)
{
    return other && other->alert.is_resolved == f->alert.is_resolved &&
           llabs(other->entry->n.at - f->entry->n.at) <= within;
}

// Returns whether f only repeats a state that the other side has had until a moment ago.
static bool lags(const struct fact *f, dur_ns tolerance)
{
    return agrees(f, f->previous, INT64_MAX) && f->before &&
           f->entry->n.at - f->before->entry->n.at <= tolerance;
}

// Returns whether the other side says the same soon, perhaps after notifications that lag.
static bool leads(const struct fact *f, const struct fact *end, dur_ns tolerance)
{
    for (const struct fact *later = f + 1; later < end && later - f < NEIGHBOURS_MAX &&
                                           later->alert.fingerprint == f->alert.fingerprint;
         later++) {
        if (later->entry->n.is_shadows != f->entry->n.is_shadows && agrees(f, later, tolerance))
            return true;
    }
    return false;
}

static enum cause cause_of(const struct shadow *s, const struct fact *f, const struct fact *end,
                           dur_ns tolerance)
{
    const struct notification *n = &f->entry->n;
    if (n->is_at_start)
        return CAUSE_START;
    if (leads(f, end, tolerance) || lags(f, tolerance) ||
        agrees(f, f->before, add_saturated(n->repeat_interval, tolerance)))
        return CAUSE_TIMING;
    if (f->alert.is_resolved && (!f->before || f->before->alert.is_resolved))
        return CAUSE_NEVER_FIRED;
    return cause_in_polls(s, f, tolerance);
}

static int compare_facts(const void *x, const void *y)
{
    const struct fact *a = x, *b = y;
    return ORDER(a->alert.fingerprint, b->alert.fingerprint) ?: ORDER(a->entry, b->entry);
}

static void explain(const struct shadow *s, struct entry *first, struct entry *end,
                    dur_ns tolerance)
{
    VEC(struct fact) facts = {0};
    for (struct entry *e = first; e < end; e++) {
        for (size_t i = 0; i < e->n.alerts.count; i++)
            vec_push(&facts, (struct fact){e->n.alerts.items[i], .entry = e});
    }
    struct fact *f = facts.items;
    if (facts.count > 1)
        qsort(f, facts.count, sizeof(*f), compare_facts);
    for (size_t i = 0; i < facts.count; i++) {
        if (i > 0 && f[i - 1].alert.fingerprint == f[i].alert.fingerprint) {
            bool is_same_side = f[i - 1].entry->n.is_shadows == f[i].entry->n.is_shadows;
            f[i].before = is_same_side ? f[i - 1].before : &f[i - 1];
            f[i].previous = is_same_side ? &f[i - 1] : f[i - 1].before;
        }
        enum cause cause = cause_of(s, &f[i], f + facts.count, tolerance);
        f[i].entry->cause = MAX(f[i].entry->cause, cause);
    }
    vec_done(&facts);
}

// ---- streams -----------------------------------------------------------------------------------

static void pair(struct entry *first, struct entry *end, dur_ns tolerance)
{
    for (struct entry *a = first; a < end; a++) {
        for (struct entry *b = a + 1; b < end && b - a < NEIGHBOURS_MAX; b++) {
            if (a->content != b->content || b->n.at - a->n.at > tolerance)
                continue;
            if (!a->n.is_shadows && !b->n.is_shadows && !b->n.is_repeat)
                b->cause = CAUSE_DUPLICATE;
            if (a->n.is_shadows != b->n.is_shadows && !a->is_paired && !b->is_paired)
                a->is_paired = b->is_paired = true;
        }
    }
}

static void report(const struct notification *n, enum cause cause, struct differences *out)
{
    defer(arena_done) struct arena mem = {0};
    str status = S("resolved"),
        name = arena_printf(&mem, "%.*s/%.*s", STR(n->receiver), STR(n->integration));
    for (size_t i = 0; i < n->alerts.count; i++)
        status = n->alerts.items[i].is_resolved ? status : S("firing");
    differences_add(out, cause == CAUSE_UNKNOWN ? name : S(""),
                    (struct difference){
                        .kind = "notification",
                        .subject = arena_printf(&mem, "%.*s %.*s", STR(name), STR(n->group)),
                        .source = n->is_shadows ? S("nothing") : status,
                        .shadow = n->is_shadows ? status : S("nothing"),
                        .explanation = EXPLANATIONS[cause],
                        .count = 1,
                        .last_at = n->at,
                    });
}

static void compare_stream(struct comparer *c, struct entry *first, struct entry *end,
                           struct differences *out)
{
    const struct config *config = c->shadow->server.config;
    const struct config_receiver *r = config_find_receiver(config, first->n.receiver);
    bool is_configured = r && r->is_routed && find_integration(c, &first->n);
    dur_ns tolerance = is_configured ? c->tolerances[r - config->receivers] : 0;
    pair(first, end, tolerance);
    explain(c->shadow, first, end, tolerance);
    for (const struct entry *e = first; e < end; e++) {
        bool is_too_young = !e->is_paired && e->n.at > c->result.until - tolerance;
        if (e->n.at < c->result.from || is_too_young)
            continue;
        c->result.count++;
        c->result.equal_count += e->is_paired;
        if (!e->is_paired)
            report(&e->n, is_configured ? e->cause : CAUSE_UNKNOWN, out);
    }
}

static void widen_tolerance(void *owner, const struct route *r)
{
    struct comparer *c = owner;
    dur_ns *tolerance = &c->tolerances[r->receiver - c->shadow->server.config->receivers];
    *tolerance = MAX(*tolerance, shadow_tolerance(c->shadow, r));
}

static int compare_entries(const void *x, const void *y)
{
    const struct entry *a = x, *b = y;
    return ORDER(a->stream, b->stream) ?: ORDER(a->n.at, b->n.at);
}

bool shadow_compare_events(struct shadow *s, str events, struct differences *out,
                           struct events_compared *ret, struct err *err)
{
    defer(arena_done) struct arena mem = {0};
    struct comparer c = {s, &mem, .result.from = TIME_MAX};
    if (!read_events(&c, events, err))
        return false;
    c.result.from = MAX(c.result.from, s->period.since);
    c.result.until = MIN(c.result.until, s->log.full_at ?: env_now(s->env));
    c.tolerances = arena_array(&mem, dur_ns, s->server.config->receiver_count);
    route_walk(s->server.config->route, widen_tolerance, &c);
    for (size_t i = 0; i < s->log.notifications.count; i++)
        add_entry(&c, s->log.notifications.items[i]);
    if (s->log.changes.count > 1)
        qsort(s->log.changes.items, s->log.changes.count, sizeof(struct change), compare_changes);
    struct entry *all = c.entries.items;
    if (c.entries.count > 1)
        qsort(all, c.entries.count, sizeof(*all), compare_entries);
    for (size_t first = 0, end = 0; first < c.entries.count; first = end) {
        while (end < c.entries.count && all[end].stream == all[first].stream)
            end++;
        compare_stream(&c, all + first, all + end, out);
    }
    *ret = c.result;
    return true;
}
