// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/api/pages/card.h"

#include "base/core/memory/alloc.h"

#define EPISODES_PER_CHECK 64

struct card_episode {
    struct alert *alert;       // a reference
    const struct route *route; // its main route
    enum severity severity;
    bool is_always_suppressed, is_acknowledged;
};

// From wide to narrow. The web UI has the same list.
static const char *const PLACES[] = {"cluster", "namespace", "service", "node", "instance"};

void card_init(struct card *c, uint64_t id, const struct route *route, struct labels *labels,
               struct alert *first)
{
    *c = (struct card){.id = id,
                       .route = route,
                       .labels = labels,
                       .first = alert_ref(first),
                       .shared_labels = UINT64_MAX,
                       .shared_annotations = UINT64_MAX,
                       .severity = SEVERITIES,
                       .since = alert_firing_since(first),
                       .rows_to = CARD_ROWS};
}

static int compare_rows(const void *a, const void *b)
{
    const struct card_row *x = a, *y = b;
    time_ns t = alert_firing_since(x->alert), u = alert_firing_since(y->alert);
    if (x->is_suppressed != y->is_suppressed)
        return x->is_suppressed ? 1 : -1;
    if (x->severity != y->severity)
        return x->severity < y->severity ? -1 : 1;
    if (x->is_acknowledged != y->is_acknowledged)
        return x->is_acknowledged ? 1 : -1;
    if (t != u)
        return t < u ? -1 : 1;
    return labels_cmp(x->alert->labels, y->alert->labels);
}

static void keep_first_rows(struct card *c, size_t count)
{
    if (count)
        qsort(c->rows, c->row_count, sizeof(*c->rows), compare_rows);
    while (c->row_count > count)
        alert_unref(c->rows[--c->row_count].alert);
}

static uint64_t still_shared(uint64_t shared, const struct labels *first, const struct labels *l)
{
    for (size_t i = 0; first != l && i < first->count && i < CARD_SHARED_MAX; i++) {
        uint64_t bit = (uint64_t)1 << i;
        if ((shared & bit) &&
            !str_eq(labels_value_at(first, i), labels_value(l, labels_name_at(first, i), NULL)))
            shared &= ~bit;
    }
    return shared;
}

static void count_ack(struct card *c, const struct ack *ack, struct alert *a)
{
    uint64_t id = xxh64(ack->id);
    size_t i = 0;
    c->ack_digest += hash_mix(a->labels->fingerprint, id);
    while (i < c->ack_count && c->acks[i].id != id)
        i++;
    if (i == CARD_ACKS_MAX)
        return;
    if (i == c->ack_count) {
        c->acks = mem_resize(c->acks, ++c->ack_count, sizeof(*c->acks));
        c->acks[i] = (struct card_ack){.id = id, .alert = alert_ref(a)};
    }
    c->acks[i].count++;
}

static void compare_places(struct card *c, const struct labels *labels)
{
    for (size_t i = 0; i < ARRAY_LEN(PLACES) && !(c->varying_places >> i & 1); i++) {
        str name = str_c(PLACES[i]);
        if (!str_eq(labels_value(labels, name, NULL), labels_value(c->first->labels, name, NULL)))
            c->varying_places |= 1U << i;
    }
}

static void count_alert(struct card *c, const struct card_row *row, const struct ack *ack)
{
    struct alert *a = row->alert;
    if (c->count++ == 0)
        c->suppressions = row->suppressions;
    c->has_mixed_suppressions |= row->suppressions != c->suppressions;
    c->silenced += row->is_silenced;
    c->inhibited += row->is_inhibited;
    c->muted += row->is_muted;
    c->digest += hash_mix(a->labels->fingerprint, 0); // sums of bare FNV hashes collide
    c->suppressed += row->is_suppressed;
    c->acknowledged += row->is_acknowledged;
    c->unhandled += !row->is_suppressed && !row->is_acknowledged;
    c->severity = MIN(c->severity, row->severity);
    c->since = MIN(c->since, alert_firing_since(a));
    c->shared_labels = still_shared(c->shared_labels, c->first->labels, a->labels);
    c->shared_annotations =
        still_shared(c->shared_annotations, c->first->annotations, a->annotations);
    if (ack)
        count_ack(c, ack, a);
    if (a != c->first && labels_value(c->labels, S("alertname"), NULL).n > 0)
        compare_places(c, a->labels);
    struct card_episode episode = {alert_ref(a), row->route, row->severity,
                                   row->is_silenced || row->is_inhibited, row->is_acknowledged};
    vec_push(&c->episodes, episode);
}

void card_add(struct card *c, const struct card_row *row, const struct ack *ack)
{
    count_alert(c, row, ack);
    if (c->row_count == 2 * c->rows_to)
        keep_first_rows(c, c->rows_to);
    bool was_cut = c->count > 2 * c->rows_to;
    if (was_cut && compare_rows(row, &c->rows[c->rows_to - 1]) > 0)
        return;
    if (c->row_count == c->row_cap) {
        c->row_cap = 2 * c->row_cap + 1;
        c->rows = mem_resize(c->rows, c->row_cap, sizeof(*c->rows));
    }
    c->rows[c->row_count++] = *row;
    alert_ref(row->alert);
}

int64_t card_rank(const struct card *c)
{
    bool is_acknowledged = c->acknowledged > 0 && c->unhandled == 0;
    return ((int64_t)c->severity << 57) + ((int64_t)is_acknowledged << 56) + c->since / DUR_MS(1);
}

// If the requested page of rows has become empty, the last page is shown instead.
void card_finish(struct card *c)
{
    keep_first_rows(c, c->rows_to);
    if (c->rows_from >= c->row_count)
        c->rows_from = (c->row_count - 1) / CARD_PAGE_ROWS * CARD_PAGE_ROWS;
}

bool card_break_down(struct card *c, uint64_t seed)
{
    if (!c->counts) {
        str by =
            c->varying_places ? str_c(PLACES[__builtin_ctz(c->varying_places)]) : S("alertname");
        c->counts = mem_new(struct card_counts);
        *c->counts =
            (struct card_counts){.parts = {.by = by, .seed = seed}, .severities.seed = seed};
    }
    size_t count = c->episodes.count;
    for (size_t end = MIN(c->counted + EPISODES_PER_CHECK, count); c->counted < end; c->counted++) {
        const struct card_episode *e = &c->episodes.items[c->counted];
        breakdown_add(&c->counts->parts, e->alert, e->severity, e->is_acknowledged);
        breakdown_add(&c->counts->severities, e->alert, e->severity, e->is_acknowledged);
    }
    if (c->counted < count)
        return false;
    breakdown_finish(&c->counts->parts);
    breakdown_finish(&c->counts->severities);
    return true;
}

// ---- deliveries --------------------------------------------------------------------------------

// Returns the card's state of this route, or NULL if the card has no room for another route.
static struct card_route *route_of(struct card *c, const struct route *route)
{
    for (size_t i = 0; i < c->route_count; i++) {
        if (c->routes[i]->route == route)
            return c->routes[i];
    }
    if (c->route_count == CARD_ROUTES_MAX)
        return NULL;
    struct card_route *r =
        mem_zalloc(sizeof(*r) + route->receiver->integration_count * sizeof(*r->deliveries));
    r->route = route;
    c->routes = mem_resize(c->routes, c->route_count + 1, sizeof(struct card_route *));
    return c->routes[c->route_count++] = r;
}

static void name_group(struct card_route *r, struct labels *group)
{
    for (size_t i = 0; i < r->group_count; i++) {
        if (r->groups[i] == group)
            return;
    }
    if (r->group_count < CARD_GROUPS_MAX)
        r->groups[r->group_count++] = labels_ref(group);
    else
        r->lacks_groups = true;
}

static void look_up_group(struct card_route *r, struct am *am, struct labels *group)
{
    if (r->current == group)
        return;
    labels_unref(r->current);
    r->current = labels_ref(group);
    r->live = dispatcher_find(am->runtime->dispatcher, r->route, group);
    name_group(r, group);
    for (size_t i = 0; i < r->route->receiver->integration_count; i++) {
        struct pages_notification last = pages_last_notification(am, r->route, group, i);
        r->deliveries[i].entry = last.entry;
        r->deliveries[i].record = r->live ? group_record(r->live, i) : NULL;
        r->deliveries[i].notified_at = MAX(r->deliveries[i].notified_at, last.sent_at);
    }
}

static bool needs_fallback(const struct card_route *r, const struct labels *labels, uint64_t hash)
{
    bool is_needed = r->live && group_due_at(r->live, labels) != 0;
    for (size_t i = 0; !is_needed && i < r->route->receiver->integration_count; i++)
        is_needed =
            r->deliveries[i].entry && nflog_entry_has_firing(r->deliveries[i].entry, &hash, 1);
    return is_needed;
}

static void check_episode(struct card *c, struct am *am, const struct route *route,
                          const struct card_episode *e)
{
    struct labels *labels = e->alert->labels;
    defer(labels_unref_p) struct labels *group =
        route == c->route ? labels_ref(c->labels) : route_group_labels(route, &am->labels, labels);
    struct card_route *r = route_of(c, route);
    if (!r)
        return;
    look_up_group(r, am, group);
    uint64_t hash = labels_xxh64(labels);
    if (route->primary && !needs_fallback(r, labels, hash))
        return;
    time_ns now = env_now(am->env);
    r->count++;
    if (e->is_always_suppressed || muting_is_on(route, am->env, now)) {
        r->suppressed++;
        return;
    }
    for (size_t i = 0; i < route->receiver->integration_count; i++) {
        struct card_delivery *d = &r->deliveries[i];
        if (d->entry && nflog_entry_has_firing(d->entry, &hash, 1)) {
            d->notified++;
            d->unlisted += ledger_episode(d->record, hash)->is_unlisted;
        } else if (e->is_acknowledged && route->is_escalation) {
            d->withheld++;
        } else {
            d->pending++;
        }
    }
    forecast_keep_first(&r->due, forecast_wait(am, r->live, e->alert, e->is_acknowledged));
}

bool card_check_deliveries(struct card *c, struct am *am, const struct route *root)
{
    size_t count = c->episodes.count;
    defer(route_list_done) struct route_list routes = {0};
    for (size_t end = MIN(c->checked + EPISODES_PER_CHECK, count); c->checked < end; c->checked++) {
        const struct card_episode *e = &c->episodes.items[c->checked];
        check_episode(c, am, e->route, e);
        routes.count = 0;
        if (root)
            route_match_with_fallbacks(root, e->alert->labels, &routes);
        for (size_t i = 0; i < routes.count; i++) {
            if (routes.items[i] != e->route)
                check_episode(c, am, routes.items[i], e);
        }
    }
    for (size_t i = 0; i < c->route_count; i++)
        labels_unref(take(&c->routes[i]->current));
    return c->checked == count;
}

void card_done(struct card *c)
{
    keep_first_rows(c, 0);
    for (size_t i = 0; i < c->ack_count; i++)
        alert_unref(c->acks[i].alert);
    mem_free(c->acks);
    mem_free(c->rows);
    for (size_t i = 0; i < c->route_count; i++) {
        for (size_t k = 0; k < c->routes[i]->group_count; k++)
            labels_unref(c->routes[i]->groups[k]);
        mem_free(c->routes[i]);
    }
    mem_free(c->routes);
    if (c->counts) {
        breakdown_done(&c->counts->parts);
        breakdown_done(&c->counts->severities);
        mem_free(c->counts);
    }
    for (size_t i = 0; i < c->episodes.count; i++)
        alert_unref(c->episodes.items[i].alert);
    vec_done(&c->episodes);
    alert_unref(c->first);
    labels_unref(c->labels);
}
