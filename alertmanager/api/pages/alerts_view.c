// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/api/pages/alerts_view.h"

#include "base/core/memory/alloc.h"

#include <limits.h>

#define SLICE_STEPS_MAX 2048
// The most by which the peer that made a link and this peer may disagree on when an alert arrived.
#define LINK_ARRIVAL_MARGIN DUR_MINUTES(1)

// ---- the request --------------------------------------------------------------------------------

static void read_pages(struct alerts_view *s, const struct url_params *p)
{
    for (size_t i = 0; i < p->count && s->paged_count < VIEW_PAGED_MAX; i++) {
        str id, number;
        uint64_t from;
        str_cut(p->items[i].value, ':', &id, &number);
        if (!str_eq(p->items[i].name, S("rows")) || !str_to_u64(number, &from))
            continue;
        s->paged[s->paged_count].id = pages_hash_read(id);
        s->paged[s->paged_count++].from = MIN(from, (uint64_t)CARD_ROW_FROM_MAX);
    }
}

static void read_link(struct alerts_view *s, const struct url_params *p)
{
    str token = url_param_first(p, S("link"), &s->has_link);
    if (!s->has_link)
        return;
    s->link = ack_link_read(token, am_acks_find_list, s->am, &s->query.mem);
    s->is_custom = true;
    s->group_by_count = 0;
    s->as_of = env_now(s->am->env);
}

static bool selects_by_receiver(const struct alerts_view *s)
{
    return s->query.receiver && s->query.receiver_matchers.count == 0 && s->route_id.n == 0;
}

void alerts_view_init(struct alerts_view *s, struct am *am, const struct api_query *query)
{
    uint64_t seed = am->labels.symbols.seed;
    *s = (struct alerts_view){
        .am = am, .query = *query, .labels.seed = seed, .receivers.seed = seed};
    const struct url_params *p = &s->query.params;
    search_init(&s->words, p, S("word"), &s->query.mem);
    search_init(&s->value, p, S("value"), &s->query.mem);
    s->labels.is_completing = s->value.count > 0;
    s->severity = api_param_severity(p);
    str names = url_param_first(p, S("group"), &s->is_custom);
    while (names.n && s->group_by_count < VIEW_GROUPED_MAX)
        str_cut(names, ',', &s->group_by[s->group_by_count++], &names);
    s->route_id = url_param_first(p, S("route"), NULL);
    s->only = pages_hash_read(url_param_first(p, S("only"), NULL));
    s->fingerprint = pages_hash_read(url_param_first(p, S("fingerprint"), NULL));
    uint64_t ms;
    if (str_to_u64(url_param_first(p, S("asOf"), NULL), &ms) && ms < TIME_MAX / DUR_MS(1))
        s->as_of = DUR_MS((int64_t)ms);
    s->window = pages_window_read(p);
    read_pages(s, p);
    read_link(s, p);
    s->step = selects_by_receiver(s) ? VIEW_READS_LOG : VIEW_READS;
}

// ---- cards -------------------------------------------------------------------------------------

static bool has_id(const void *item, const void *key)
{
    return ((const struct card *)item)->id == *(const uint64_t *)key;
}

static struct card *find_card(const struct alerts_view *s, uint64_t id)
{
    return map_find(&s->cards, hash_mix(s->labels.seed, id), has_id, &id);
}

static struct labels *custom_labels(struct alerts_view *s, const struct labels *labels)
{
    struct label pairs[VIEW_GROUPED_MAX];
    size_t count = 0;
    for (size_t i = 0; i < s->group_by_count; i++) {
        pairs[count] = (struct label){s->group_by[i], labels_value(labels, s->group_by[i], NULL)};
        count += pairs[count].value.n > 0;
    }
    return labels_get(&s->am->labels, pairs, count);
}

static bool has_room(struct alerts_view *s, size_t count, size_t item_bytes)
{
    if (!api_list_has_room(s->am, count, item_bytes))
        s->step = VIEW_HAS_NO_MEMORY;
    return s->step != VIEW_HAS_NO_MEMORY;
}

// Returns the card (the UI's alert group) that the row's alert belongs in, creating it if
// necessary. Returns NULL if that card is not requested, or memory is short.
static struct card *card_of(struct alerts_view *s, const struct card_row *row)
{
    const struct route *route = s->is_custom ? NULL : row->route;
    defer(labels_unref_p) struct labels *labels =
        route ? route_group_labels(route, &s->am->labels, row->alert->labels)
              : custom_labels(s, row->alert->labels);
    uint64_t id = pages_group_id(route, labels);
    struct card *c = find_card(s, id);
    if (c || (s->only && id != s->only))
        return c;
    if (!has_room(s, s->cards.count, CARD_BYTES))
        return NULL;
    c = arena_new(&s->query.mem, struct card);
    card_init(c, id, route, take(&labels), row->alert);
    for (size_t i = 0; i < s->paged_count; i++) {
        if (s->paged[i].id != id)
            continue;
        c->rows_from = s->paged[i].from;
        c->rows_to = c->rows_from + CARD_PAGE_ROWS;
    }
    map_insert(&s->cards, hash_mix(s->labels.seed, id), c);
    return c;
}

// ---- one alert ---------------------------------------------------------------------------------

static void count_facet(struct alerts_view *s, struct facets *f, str name, str value)
{
    search_begin(&s->value);
    search_read(&s->value, value);
    if (search_has_all(&s->value))
        facets_count(f, name, value);
}

static bool is_first_to_receiver(const struct route_list *routes, size_t at)
{
    size_t i = 0;
    while (routes->items[i]->receiver != routes->items[at]->receiver)
        i++;
    return i == at;
}

static void select_alert(struct alerts_view *s, const struct alert *a)
{
    struct labels *labels = labels_ref(a->labels);
    buf_put(&s->selected, str_from(&labels, sizeof(struct labels *)));
}

static void add_to_card(struct alerts_view *s, const struct card_row *row)
{
    struct card *c = card_of(s, row);
    if (!c || !has_room(s, c->count, CARD_BYTES_PER_ALERT))
        return;
    card_add(c, row, acks_covering(s->am->acks, row->alert, s->now));
    c->has_heartbeat |= api_alert_is_heartbeat(row->alert);
    if (s->has_link || (s->as_of && s->only))
        select_alert(s, row->alert);
}

// Chooses the row's main route among s->routes.
static void choose_route(const struct alerts_view *s, struct card_row *row)
{
    int best = INT_MAX;
    for (size_t i = 0; i < s->routes.count && best > 0; i++) {
        const struct route *route = s->routes.items[i];
        bool is_muted = muting_is_on(route, s->am->env, s->now);
        int rank = is_muted ? 2 : route->is_escalation;
        if (rank >= best)
            continue;
        best = rank;
        row->route = route;
        row->is_muted = is_muted;
    }
    row->is_suppressed = row->is_silenced || row->is_inhibited || row->is_muted;
    if (row->is_muted)
        row->suppressions += xxh64(row->route->id);
}

static void show(struct alerts_view *s, struct card_row row)
{
    const struct labels *labels = row.alert->labels;
    choose_route(s, &row);
    if (s->window.limit)
        add_to_card(s, &row);
    for (size_t i = 0; i < s->routes.count; i++) {
        if (is_first_to_receiver(&s->routes, i))
            count_facet(s, &s->receivers, S("receiver"), s->routes.items[i]->receiver->name);
    }
    for (size_t i = 0; i < labels->count; i++)
        count_facet(s, &s->labels, labels_name_at(labels, i), labels_value_at(labels, i));
    s->shown++;
    s->suppressed += row.is_suppressed;
    s->acknowledged += row.is_acknowledged;
}

static bool awaits_fallback(struct alerts_view *s, const struct route *route,
                            const struct labels *labels)
{
    if (s->config != s->am->runtime->config) // a reload has replaced the groups of these routes
        return false;
    for (const struct route *r = route->fallback; r; r = r->fallback) {
        if (!api_query_has_receiver(&s->query, r->receiver))
            continue;
        defer(labels_unref_p) struct labels *group = route_group_labels(r, &s->am->labels, labels);
        const struct group *live = dispatcher_find(s->am->runtime->dispatcher, r, group);
        if (live && group_due_at(live, labels))
            return true;
    }
    return false;
}

// Returns whether the alert concerns the requested receiver, though no unmuted route leads there.
static bool reaches_indirectly(struct alerts_view *s, const struct alert *a)
{
    bool is_awaited = false;
    for (size_t i = 0; i < s->routes.count; i++) {
        const struct route *route = s->routes.items[i];
        if (api_query_has_receiver(&s->query, route->receiver) &&
            !muting_is_on(route, s->am->env, s->now))
            return false;
        is_awaited = is_awaited || awaits_fallback(s, route, a->labels);
    }
    return is_awaited || notified_since(&s->notified, s->am, a->labels,
                                        sub_saturated(a->starts_at.t, LINK_ARRIVAL_MARGIN));
}

// Removes from s->routes the routes on which the query excludes an alert with this status. Returns
// true if a route was removed because the alert is suppressed there.
static bool narrow_routes(struct alerts_view *s, const struct alert *a,
                          const struct api_alert_status *status)
{
    const struct api_query *q = &s->query;
    bool is_indirect = selects_by_receiver(s) && reaches_indirectly(s, a), is_hidden = false;
    size_t kept = 0;
    for (size_t i = 0; i < s->routes.count; i++) {
        const struct route *route = s->routes.items[i];
        if ((!is_indirect && !api_query_has_receiver(q, route->receiver)) ||
            (s->route_id.n && !str_eq(route->id, s->route_id)))
            continue;
        enum api_visibility visibility =
            api_query_visibility(q, status, muting_is_on(route, s->am->env, s->now));
        is_hidden |= visibility == API_HIDDEN_AS_SUPPRESSED;
        if (visibility == API_SHOWN)
            s->routes.items[kept++] = route;
    }
    s->routes.count = kept;
    return is_hidden;
}

// Returns whether the alert was firing at the time s->as_of, or is firing now if that is 0. An
// alert that has begun to fire or resolved since as_of was in the opposite state then.
static bool counts_as_firing(const struct alerts_view *s, const struct alert *a)
{
    bool has_changed = s->as_of && time_truncate(alert_changed_at(a, s->now), DUR_MS(1)) > s->as_of;
    return alert_is_resolved(a, s->now) == has_changed;
}

// Returns whether a firing alert is in a later episode than the link shows. An alert can return
// with the same startsAt, after a resolution or an expiry.
static bool is_after_link(const struct am *am, const struct alert *a, struct page_times page,
                          time_ns now)
{
    time_ns resolved_at = alerts_merge_state_of(am->alerts, a).resolution_seen_at;
    return time_truncate(a->starts_at.t, DUR_MS(1)) > page.starts_at ||
           (resolved_at != TIME_UNSET && resolved_at - DUR_MS(1) >= page.made_at) ||
           alert_changed_at(a, now) - LINK_ARRIVAL_MARGIN > MAX(page.made_at, page.starts_at);
}

bool alerts_view_find_linked(const struct am *am, const struct ack_link_scope *link,
                             const struct alert *a, time_ns now, struct ack_subject *ret)
{
    struct page_times page = {.made_at = link->made_at};
    if (!ack_link_find(link, a->labels->fingerprint, &page.starts_at))
        return false;
    *ret = (struct ack_subject){a, ACK_COVERS, page.starts_at};
    if (alert_is_resolved(a, now) || is_after_link(am, a, page, now))
        ret->effect = dispatcher_late_ack_effect(am->runtime->dispatcher, a, page);
    return true;
}

// Returns whether the alert's group on its main route or on an escalation is in s->linked_groups.
// With `adds`, those groups are added. Muted routes are left out.
static bool visit_groups(struct alerts_view *s, struct labels *labels, bool adds)
{
    struct card_row row = {0};
    bool is_linked = false;
    s->routes.count = 0;
    route_match(s->config->route, labels, &s->routes);
    choose_route(s, &row);
    for (size_t i = 0; i < s->routes.count; i++) {
        const struct route *route = s->routes.items[i];
        if ((route != row.route && !route->is_escalation) ||
            muting_is_on(route, s->am->env, s->now))
            continue;
        defer(labels_unref_p) struct labels *group =
            route_group_labels(route, &s->am->labels, labels);
        uint64_t hash = hash_mix(s->labels.seed, pages_group_id(route, group));
        if (map_find(&s->linked_groups, hash, map_eq_any, NULL))
            is_linked = true;
        else if (adds)
            map_insert(&s->linked_groups, hash, s);
    }
    return is_linked;
}

static void read_other(struct alerts_view *s, struct alert *a)
{
    struct ack_subject linked;
    bool is_covered =
        alerts_view_find_linked(s->am, &s->link, a, s->now, &linked) && linked.effect == ACK_COVERS;
    if (is_covered || alert_is_resolved(a, s->now) || !visit_groups(s, a->labels, false))
        return;
    struct api_alert_status status;
    api_alert_status(s->am, a, s->now, &status);
    if (status.ack || status.silenced_by.count || status.inhibited_by)
        return;
    if (s->other_count < VIEW_NAMED_MAX)
        s->others[s->other_count] = alert_ref(a);
    s->other_count++;
}

static bool is_answered(const struct alerts_view *s, const struct alert *a)
{
    const struct ack *ack = acks_find(s->am->acks, a->labels);
    if (!ack || ack->version < s->link.made_at)
        return false;
    return ack->state == ACK_RESOLVED || ack_covers(ack, a, s->now);
}

// Returns whether the link covers the alert's current episode, and notes one that has ended.
static bool read_linked(struct alerts_view *s, struct alert *a)
{
    struct ack_subject linked;
    if (!alerts_view_find_linked(s->am, &s->link, a, s->now, &linked))
        return false;
    visit_groups(s, a->labels, true);
    bool is_firing = !alert_is_resolved(a, s->now);
    if (is_firing && linked.effect == ACK_COVERS)
        return true;
    if (is_answered(s, a)) {
        s->answered++;
    } else if (linked.effect != ACK_HAS_NO_EFFECT) {
        s->waiting++;
        select_alert(s, a);
    }
    s->resolved++;
    s->refired += is_firing;
    if (s->ended_count < VIEW_NAMED_MAX)
        s->ended[s->ended_count++] = alert_ref(a);
    return false;
}

static uint64_t hash_suppressions(const struct api_alert_status *status)
{
    const struct alert *source = status->inhibited_by;
    uint64_t hash = source ? xxh64(labels_value(source->labels, S("alertname"), NULL)) : 0;
    for (size_t i = 0; i < status->silenced_by.count; i++)
        hash += xxh64(status->silenced_by.items[i]);
    return hash;
}

static void read_alert(struct alerts_view *s, struct alert *a)
{
    if (s->has_link && !read_linked(s, a))
        return;
    if (!s->has_link && !counts_as_firing(s, a)) {
        s->quiet_since = MAX(s->quiet_since, a->ends_at.t);
        return;
    }
    s->firing++;
    if ((s->fingerprint && a->labels->fingerprint != s->fingerprint) ||
        !api_query_has_labels(&s->query, a->labels))
        return;
    s->routes.count = 0;
    (s->route_id.n ? route_match_with_fallbacks : route_match)(s->config->route, a->labels,
                                                               &s->routes);
    if (!search_finds_alert(&s->words, a, &s->routes))
        return;
    struct api_alert_status status;
    api_alert_status(s->am, a, s->now, &status);
    struct card_row row = {.alert = a,
                           .severity = api_alert_severity(a),
                           .is_silenced = status.silenced_by.count > 0,
                           .is_inhibited = status.inhibited_by != NULL,
                           .suppressions = hash_suppressions(&status),
                           .is_acknowledged = status.ack != NULL};
    bool is_hidden = narrow_routes(s, a, &status);
    s->by_severity[row.severity] += s->routes.count > 0;
    if (s->severity != SEVERITIES && s->severity != row.severity)
        return;
    if (s->routes.count)
        show(s, row);
    else
        s->hidden += is_hidden;
}

// ---- steps -------------------------------------------------------------------------------------

static void read_log_next(struct alerts_view *s)
{
    enum notified_progress progress = notified_read_next(&s->notified, s->am, s->query.receiver);
    if (progress != NOTIFIED_READS)
        s->step = progress == NOTIFIED_IS_DONE ? VIEW_READS : VIEW_HAS_NO_MEMORY;
}

static void read_next(struct alerts_view *s)
{
    struct alert *a = alerts_next(s->am->alerts, &s->cursor);
    s->read_at = s->now;
    if (!a) {
        s->cursor = 0;
        s->step = s->step == VIEW_READS && s->linked_groups.count ? VIEW_READS_OTHERS : VIEW_HEAPS;
    } else if (s->step == VIEW_READS) {
        read_alert(s, a);
    } else {
        read_other(s, a);
    }
}

// Adds the next card to the heap that sorts them. Cards of equal rank stay in the order in which
// their first alerts arrived.
static void heap_next(struct alerts_view *s)
{
    struct card *c = map_next(&s->cards, &s->next);
    if (c) {
        heap_insert(&s->heap, &c->node, card_rank(c));
        return;
    }
    s->order = mem_array(struct card *, s->cards.count + 1);
    s->around = find_card(s, pages_hash_read(s->window.around));
    s->next = 0;
    s->step = VIEW_ORDERS;
}

static void order_next(struct alerts_view *s)
{
    s->from = pages_window_from(&s->window, s->cards.count);
    s->to = MIN(s->from + s->window.limit, (size_t)s->cards.count);
    if (!s->around && s->next >= s->to) {
        for (size_t i = s->from; i < s->to; i++)
            card_finish(s->order[i]);
        s->next = s->from;
        s->step = VIEW_FINDS_PLACES;
        return;
    }
    struct card *c = container_of(heap_first(&s->heap), struct card, node);
    heap_remove(&s->heap, &c->node);
    if (c == s->around) {
        s->window.at = s->next;
        s->around = NULL;
    }
    s->order[s->next++] = c;
}

static void find_places_next(struct alerts_view *s)
{
    if (s->next == s->to) {
        places_distinguish(s->places.items, s->places.count);
        s->next = s->from;
        s->step = VIEW_BREAKS_DOWN;
        return;
    }
    struct arena *mem = &s->query.mem;
    const struct card *c = s->order[s->next++];
    vec_push_in(&s->places, mem, pages_place(c->rows[0].alert, mem));
    for (size_t i = c->rows_from; i < c->row_count; i++)
        vec_push_in(&s->places, mem, pages_place(c->rows[i].alert, mem));
}

static void break_down_next(struct alerts_view *s)
{
    if (s->next == s->to) {
        s->next = s->from;
        s->step = s->has_link ? VIEW_IS_DONE : VIEW_CHECKS_DELIVERIES; // a link's page shows none
    } else if (card_break_down(s->order[s->next], s->labels.seed)) {
        s->next++;
    }
}

static void check_next(struct alerts_view *s)
{
    if (s->next == s->to)
        s->step = VIEW_IS_DONE;
    else if (card_check_deliveries(s->order[s->next], s->am,
                                   s->route_id.n ? NULL : s->config->route))
        s->next++;
}

bool alerts_view_continue(struct alerts_view *s)
{
    struct am *am = s->am;
    struct slice slice = slice_begin(am->env, SLICE_STEPS_MAX);
    s->now = env_now(am->env);
    if (!s->config) {
        s->config = config_ref(am->runtime->config);
        s->quiet_since = MAX(am->started_at, alerts_stats(am->alerts).dropped_end);
    }
    while (slice_has_time(&slice)) {
        switch (s->step) {
        case VIEW_READS_LOG:
            read_log_next(s);
            break;
        case VIEW_READS:
        case VIEW_READS_OTHERS:
            read_next(s);
            break;
        case VIEW_HEAPS:
            heap_next(s);
            break;
        case VIEW_ORDERS:
            order_next(s);
            break;
        case VIEW_FINDS_PLACES:
            find_places_next(s);
            break;
        case VIEW_BREAKS_DOWN:
            break_down_next(s);
            break;
        case VIEW_CHECKS_DELIVERIES:
            check_next(s);
            break;
        case VIEW_IS_DONE:
        case VIEW_HAS_NO_MEMORY:
            return true;
        }
    }
    return false;
}

void alerts_view_selection_done(struct buf *selected)
{
    struct labels **labels = (struct labels **)selected->p;
    for (size_t i = 0; i < selected->n / sizeof(struct labels *); i++)
        labels_unref(labels[i]);
    buf_done(selected);
}

void alerts_view_done(struct alerts_view *s)
{
    heap_done(&s->heap);
    map_each (struct card, c, &s->cards)
        card_done(c);
    alerts_view_selection_done(&s->selected);
    for (size_t i = 0; i < VIEW_NAMED_MAX; i++) {
        alert_unref(s->ended[i]);
        alert_unref(s->others[i]);
    }
    notified_done(&s->notified);
    map_done(&s->linked_groups);
    map_done(&s->cards);
    mem_free(s->order);
    route_list_done(&s->routes);
    facets_done(&s->labels);
    facets_done(&s->receivers);
    config_unref(s->config);
    api_query_done(&s->query);
}
