// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/wiring/am_missed.h"

#include "alertmanager/wiring/am_builtin.h"
#include "base/core/memory/alloc.h"
#include "base/core/strings/utf8.h"
#include "base/model/matcher_index.h"

#define STEPS_PER_SLICE 64 // a step judges an episode, or indexes a row
#define NAME_RUNES_MAX  100
#define MOMENTS_MAX     64 // at which an episode is checked for muting, besides its end

struct episode {
    struct labels *labels; // one reference
    time_ns began_at, ended_at;
    bool is_judged;
};

struct tally { // of the episodes with one alertname
    char *name;
    size_t count;
    time_ns began_at, ended_at;
};

struct silence_row { // names one matcher set, because a silence may be replaced between two slices
    str id;
    size_t set;
};

// The store's own index lacks the expired silences, which are kept for --data.retention.
struct silence_table {
    struct arena mem;
    VEC(struct silence_row) rows;
    struct matcher_table *index; // has the first `indexed_count` rows; NULL until they are listed
    size_t indexed_count;
};

struct am_missed {
    struct am *am;
    // By fingerprint, oldest first. A judged episode stays while its alert fires, so that the same
    // episode from another vmalert is recognized.
    struct map episodes;
    size_t cursor;                 // in `episodes`, while they are judged
    struct silence_table silences; // likewise only while they are judged
    struct timer gathering, forgetting;

    struct tally tallies[MISSED_NAMES_SHOWN_MAX];
    size_t tally_count;
    struct tally total; // has no name
};

// ---- which episodes a person has missed ---------------------------------------------------------

struct silence_list {
    VEC_MEMBERS(const struct silence *);
};

static void silence_table_list_rows(struct silence_table *t, struct silences *store)
{
    const struct silence *s;
    for (struct silences_cursor at = {0}; (s = silences_next(store, &at));) {
        for (size_t set = 0; !s->is_inert && set < s->set_count; set++)
            vec_push_in(&t->rows, &t->mem, (struct silence_row){arena_str(&t->mem, s->id), set});
    }
    t->index = matcher_table_new(t->rows.count);
}

// Returns false if the slice has ended first. `slice` may be NULL.
static bool silence_table_fill(struct silence_table *t, struct silences *store, struct slice *slice)
{
    if (!t->index)
        silence_table_list_rows(t, store);
    while (t->indexed_count < t->rows.count) {
        struct silence_row row = t->rows.items[t->indexed_count++];
        const struct silence *s = silences_find(store, row.id);
        bool has_set = s && !s->is_inert && row.set < s->set_count;
        matcher_table_add(t->index, has_set ? &s->sets[row.set] : &(struct matchers){0});
        if (slice && !slice_has_time(slice))
            return false;
    }
    return true;
}

static void silence_table_clear(struct silence_table *t)
{
    matcher_table_free(t->index);
    arena_done(&t->mem);
    *t = (struct silence_table){0};
}

static void find_silences(struct am_missed *m, const struct episode *e, struct arena *mem,
                          struct silence_list *out)
{
    struct matcher_rows found = matcher_table_candidates(m->silences.index, e->labels);
    for (size_t i = 0; i < found.count; i++) {
        const struct silence *s =
            silences_find(m->am->silences, m->silences.rows.items[found.items[i]].id);
        if (!s)
            continue;
        bool may_overlap = s->entry || (s->starts_at <= e->ended_at && s->ends_at > e->began_at);
        if (may_overlap && silence_matches(s, e->labels))
            vec_push_in(out, mem, s);
    }
}

static bool is_silenced_at(struct env *env, const struct silence_list *silences, time_ns at)
{
    for (size_t i = 0; i < silences->count; i++) {
        const struct silence *s = silences->items[i];
        struct silence_occurrence when =
            s->entry
                ? s->entry->occurrence(s->entry, env, at)
                : (struct silence_occurrence){.starts_at = s->starts_at, .ends_at = s->ends_at};
        if (when.starts_at <= at && at < when.ends_at)
            return true;
    }
    return false;
}

static bool is_routed_to_anybody_at(struct env *env, const struct route_list *routes, time_ns at)
{
    for (size_t i = 0; i < routes->count; i++) {
        const struct route *r = routes->items[i];
        if (r->receiver->integration_count > 0 && !muting_is_on(r, env, at))
            return true;
    }
    return false;
}

static bool would_have_been_notified(struct am_missed *m, const struct episode *e)
{
    struct am *am = m->am;
    defer(arena_done) struct arena mem = {0};
    defer(route_list_done) struct route_list routes = {0};
    struct silence_list silences = {0};
    route_match(am->runtime->config->route, e->labels, &routes);
    find_silences(m, e, &mem, &silences);
    dur_ns step = MAX((e->ended_at - e->began_at) / MOMENTS_MAX, DUR_SECONDS(1));
    for (time_ns at = e->began_at;; at = MIN(add_saturated(at, step), e->ended_at)) {
        if (!is_silenced_at(am->env, &silences, at) &&
            is_routed_to_anybody_at(am->env, &routes, at))
            return true;
        if (at == e->ended_at)
            return false;
    }
}

// ---- the alert ---------------------------------------------------------------------------------

static void tally_add(struct tally *t, const struct episode *e)
{
    t->began_at = t->count ? MIN(t->began_at, e->began_at) : e->began_at;
    t->ended_at = MAX(t->ended_at, e->ended_at);
    t->count++;
}

static void count_episode(struct am_missed *m, const struct episode *e)
{
    str name = utf8_head(labels_value(e->labels, S("alertname"), NULL), NAME_RUNES_MAX);
    tally_add(&m->total, e);
    size_t i = 0;
    while (i < m->tally_count && !str_eq(str_c(m->tallies[i].name), name))
        i++;
    if (i == MISSED_NAMES_SHOWN_MAX)
        return;
    if (i == m->tally_count)
        m->tallies[m->tally_count++] = (struct tally){.name = mem_dup(name)};
    tally_add(&m->tallies[i], e);
}

static void forget_tallies(struct am_missed *m)
{
    for (size_t i = 0; i < m->tally_count; i++)
        mem_free(m->tallies[i].name);
    m->tally_count = 0;
    m->total = (struct tally){0};
}

static void put_summary(struct buf *b, const struct am_missed *m)
{
    size_t unnamed = m->total.count;
    buf_put(b, S("These alerts began and ended while their vmalert could reach no Alertmanager:"));
    for (size_t i = 0; i < m->tally_count; i++) {
        const struct tally *t = &m->tallies[i];
        buf_printf(b, "%s %s (%zu, from ", i ? "," : "", t->name, t->count);
        buf_put_time(b, t->began_at, 0, 0);
        buf_put(b, S(" to "));
        buf_put_time(b, t->ended_at, 0, 0);
        buf_put_c(b, ')');
        unnamed -= t->count;
    }
    if (unnamed)
        buf_printf(b, ", and %zu with other names", unnamed);
}

static void raise_alert(struct am_missed *m)
{
    defer(arena_done) struct arena mem = {0};
    struct label_list labels = {.mem = &mem};
    struct buf since = {.mem = &mem}, summary = {.mem = &mem};
    buf_put_time(&since, m->total.began_at - m->total.began_at % DUR_MINUTES(1), 0, 0);
    label_list_add(&labels, S("since"), buf_str(&since));
    builtin_alert_set_labels(&labels, BUILTIN_ALERTS_MISSED, S("alertmanager"));
    put_summary(&summary, m);
    am_builtin_raise(m->am, &labels, buf_str(&summary),
                     env_now(m->am->env) + MISSED_ALERT_LIFETIME);
}

// Returns false if the slice has ended first. `slice` may be NULL.
static bool judge_and_raise(struct am_missed *m, struct slice *slice)
{
    if (!silence_table_fill(&m->silences, m->am->silences, slice))
        return false;
    for (struct episode *e; (e = map_next(&m->episodes, &m->cursor));) {
        if (e->is_judged)
            continue;
        e->is_judged = true;
        if (!alerts_knew_as_firing(m->am->alerts, e->labels, e->began_at) &&
            would_have_been_notified(m, e))
            count_episode(m, e);
        if (slice && !slice_has_time(slice))
            return false;
    }
    m->cursor = 0;
    silence_table_clear(&m->silences);
    if (m->total.count)
        raise_alert(m);
    forget_tallies(m);
    return true;
}

static void on_gathered(void *owner)
{
    struct am_missed *m = owner;
    struct am *am = m->am;
    if (am->cluster && !cluster_is_ready(am->cluster)) { // the peers' silences may be missing
        env_timer_after(am->env, &m->gathering, DUR_SECONDS(1));
        return;
    }
    struct slice slice = slice_begin(am->env, STEPS_PER_SLICE);
    if (judge_and_raise(m, &slice))
        env_timer_after(am->env, &m->forgetting, MISSED_ALERT_LIFETIME);
    else
        env_timer_after(am->env, &m->gathering, 0);
}

void am_missed_finish(struct am_missed *m)
{
    if (m && timer_is_set(&m->gathering)) // otherwise all episodes are judged
        judge_and_raise(m, NULL);
}

// ---- the episodes ------------------------------------------------------------------------------

static void forget_episodes(void *owner)
{
    struct am_missed *m = owner;
    map_each (struct episode, e, &m->episodes) {
        labels_unref(e->labels);
        mem_free(e);
    }
    map_done(&m->episodes);
}

static bool overlaps(const void *item, const void *key)
{
    const struct episode *a = item, *b = key;
    return a->labels == b->labels && a->began_at <= b->ended_at && b->began_at <= a->ended_at;
}

void am_missed_add(struct am_missed *m, const struct missed_episode *posted)
{
    struct am *am = m->am;
    if (m->episodes.count == MISSED_EPISODES_MAX)
        return;
    defer(labels_unref_p) struct labels *labels =
        labels_get(&am->labels, posted->labels.items, posted->labels.count);
    struct episode e = {
        .labels = labels, .began_at = posted->began_at, .ended_at = posted->ended_at};
    if (map_find(&m->episodes, labels->fingerprint, overlaps, &e))
        return;
    struct episode *kept = mem_new(struct episode);
    *kept = e;
    map_insert(&m->episodes, labels_ref(labels)->fingerprint, kept);
    env_timer_cancel(am->env, &m->forgetting);
    if (!timer_is_set(&m->gathering))
        env_timer_after(am->env, &m->gathering, MISSED_GATHERING);
}

// A start lets each stored alert fire on until its sender has had time to resend it. This peer is
// the sender of AlertsMissed, so it does that at once, with the end that the alert had.
static void resend_stored_alerts(struct am *am)
{
    str name = builtin_alert_name(BUILTIN_ALERTS_MISSED);
    uint64_t bits = alerts_value_bits(name);
    const struct alert *a;
    for (size_t at = 0; (a = alerts_next_with(am->alerts, bits, &at));) {
        if (!str_eq(alert_name(a), name) || !builtin_alert_matches(a->labels))
            continue;
        if (alert_is_resolved(a, env_now(am->env)))
            continue;
        defer(arena_done) struct arena mem = {0};
        struct label_list labels = {.mem = &mem};
        label_list_read(&labels, a->labels);
        // If that end has passed, the alert still gets the time to be notified.
        time_ns ends_at = MAX(alert_promised_end(a), env_now(am->env) + ALERT_CONFIRM_MAX);
        am_builtin_raise(am, &labels, labels_value(a->annotations, S("summary"), NULL), ends_at);
    }
}

struct am_missed *am_missed_new(struct am *am)
{
    struct am_missed *m = mem_new(struct am_missed);
    m->am = am;
    timer_init(&m->gathering, on_gathered, m);
    timer_init(&m->forgetting, forget_episodes, m);
    resend_stored_alerts(am);
    return m;
}

void am_missed_free(struct am_missed *m)
{
    if (!m)
        return;
    env_timer_cancel(m->am->env, &m->gathering);
    env_timer_cancel(m->am->env, &m->forgetting);
    silence_table_clear(&m->silences);
    forget_episodes(m);
    forget_tallies(m);
    mem_free(m);
}
