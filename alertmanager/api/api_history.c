// SPDX-License-Identifier: Apache-2.0
// The history: pages of events and of distinct alerts, summaries, and the resolutions of a link.
#include "alertmanager/api/api.h"
#include "alertmanager/history/history_query.h"
#include "alertmanager/history/history_report.h"
#include "alertmanager/wiring/am_history.h"
#include "base/core/errors/invariant.h"
#include "base/core/memory/alloc.h"
#include "base/text/codec/cursor.h"
#include "base/text/encode.h"
#include "notify/templates/ack_link.h"

#define QUERIES_MAX     32 // concurrent queries; further ones are rejected
#define QUERY_TIME_MAX  DUR_SECONDS(30)
#define LIMIT_DEFAULT   100
#define BUCKETS_DEFAULT 48
#define TOP_DEFAULT     10
#define TOP_MAX         100
#define CURSOR_BYTES    17
#define OFFSETS_MAX     100
#define OFFSET_S_MAX    86400

struct history_call {
    struct web_request *r;
    struct history_query *query;
    void (*put)(struct json_writer *, const struct history_call *); // writes the result
    size_t top;                  // names in each list of a summary
    const struct map *csv_table; // the table of a summary to add as CSV; NULL: none
    struct timer timer;
    struct api_walk walk;
};

// ---- parameters --------------------------------------------------------------------------------

// Accepts RFC 3339, seconds since 1970, or a duration before now.
static bool read_time(const struct url_params *p, const char *name, time_ns now, time_ns *ret,
                      struct err *err)
{
    str text = url_param_first(p, str_c(name), NULL);
    struct zoned_time time;
    double seconds;
    dur_ns ago;
    if (time_parse_rfc3339(text, &time))
        *ret = time.t;
    else if (str_to_f64(text, &seconds) && seconds >= 0 && seconds < dur_to_seconds(TIME_MAX) - 1)
        *ret = (time_ns)(seconds * 1e9);
    else if (dur_parse_prometheus(text, &ago, NULL))
        *ret = sub_saturated(now, ago);
    else if (text.n > 0)
        return err_set(
            err, ERR_SYNTAX,
            "%s must be a time in RFC 3339, seconds since 1970, or a duration before now", name);
    return true;
}

static bool read_count(const struct url_params *p, const char *name, size_t max, size_t *ret,
                       struct err *err)
{
    str text = url_param_first(p, str_c(name), NULL);
    uint64_t count = *ret;
    if (text.n > 0 && (!str_to_u64(text, &count) || count == 0 || count > max))
        return err_set(err, ERR_SYNTAX, "%s must be a number from 1 to %zu", name, max);
    *ret = count;
    return true;
}

static bool read_kinds(const struct url_params *p, unsigned *ret, struct err *err)
{
    for (size_t i = 0; i < p->count; i++) {
        str name, rest = str_eq(p->items[i].name, S("kind")) ? p->items[i].value : S("");
        while (rest.n > 0) {
            enum history_kind kind;
            str_cut(rest, ',', &name, &rest);
            if (!history_kind_parse(name, &kind))
                return err_set(err, ERR_SYNTAX,
                               "unknown kind \"%.*s\"; the kinds are firing, resolved, muted, "
                               "acknowledgement, delivered, failed, silence and gap",
                               STR(name));
            *ret |= HISTORY_KIND_BIT(kind);
        }
    }
    *ret = *ret ? *ret : HISTORY_KINDS_ALL;
    return true;
}

static bool read_range(const struct url_params *p, time_ns now, struct history_filter *f,
                       struct err *err)
{
    return read_time(p, "from", now, &f->from, err) && read_time(p, "to", now, &f->to, err) &&
           (f->from < f->to || err_set(err, ERR_INVALID, "from must be before to"));
}

static bool read_filter(struct am *am, const struct url_params *p, struct history_query *q,
                        struct err *err)
{
    struct history_filter *f = &q->scan.filter;
    f->receiver = arena_str(&q->mem, url_param_first(p, S("receiver"), NULL));
    search_init(&f->words, p, S("word"), &q->mem);
    return read_range(p, env_now(am->env), f, err) &&
           api_param_fingerprint(p, &f->has_fingerprint, &f->fingerprint, err) &&
           api_param_matchers(am, p, S("filter"), &q->mem, &f->matchers, err);
}

static void put_cursor(struct json_writer *w, const struct history_position *at)
{
    defer(buf_done) struct buf bytes = {0}, text = {0};
    buf_put_be(&bytes, (uint64_t)at->time, 8);
    buf_put_be(&bytes, (uint64_t)at->subject, 8);
    buf_put_c(&bytes, (char)at->kind);
    buf_put_hex(&text, buf_str(&bytes));
    json_member_str(w, "next", buf_str(&text));
}

static bool read_cursor(const struct url_params *p, struct history_position *ret, struct err *err)
{
    str text = url_param_first(p, S("cursor"), NULL);
    defer(buf_done) struct buf bytes = {0};
    if (text.n > 0 && (!base16_decode(text, &bytes) || bytes.n != CURSOR_BYTES))
        return err_set(err, ERR_SYNTAX, "cursor must be the value of next in an earlier response");
    struct cursor c = cursor_from(buf_str(&bytes));
    ret->time = (time_ns)cursor_be(&c, 8);
    ret->subject = (int64_t)cursor_be(&c, 8);
    ret->kind = cursor_u8(&c);
    return true;
}

// Reads a list such as "3600,7200@1774746000": an offset from UTC, and each change with its time.
static bool read_offsets(const struct url_params *p, struct history_summary *s, struct err *err)
{
    str rest = url_param_first(p, S("utcOffsets"), NULL);
    for (time_ns since = TIME_MIN; rest.n > 0;) {
        str item, east_text, since_text;
        int64_t east_s, since_s = 0;
        str_cut(rest, ',', &item, &rest);
        bool is_change = str_cut(item, '@', &east_text, &since_text);
        if (!str_to_i64(east_text, &east_s) || east_s < -OFFSET_S_MAX || east_s > OFFSET_S_MAX ||
            is_change != (s->offsets.count > 0) || s->offsets.count == OFFSETS_MAX ||
            (is_change && (!str_to_i64(since_text, &since_s) || since_s < 0 ||
                           since_s > TIME_MAX / DUR_SECONDS(1) || DUR_SECONDS(since_s) <= since)))
            return err_set(err, ERR_SYNTAX,
                           "utcOffsets must be seconds east of UTC, followed by their changes in "
                           "order of time, such as 3600,7200@1774746000");
        since = is_change ? DUR_SECONDS(since_s) : since;
        vec_push_in(&s->offsets, &s->mem, (struct history_offset){since, (int32_t)east_s});
    }
    return true;
}

static bool read_csv_table(const struct url_params *p, struct history_call *c, struct err *err)
{
    str name = url_param_first(p, S("csv"), NULL);
    if (str_eq(name, S("alerts")))
        c->csv_table = &c->query->summary.alert_names;
    else if (str_eq(name, S("receivers")))
        c->csv_table = &c->query->summary.receivers;
    else if (name.n > 0)
        return err_set(err, ERR_SYNTAX, "csv must be alerts or receivers");
    return true;
}

// ---- responses ---------------------------------------------------------------------------------

static void put_time(struct json_writer *w, const char *key, time_ns time)
{
    if (time != 0)
        json_member_time(w, key, time, 0);
}

// Takes the labels of an event. Returns NULL if the alert store does not have that alert.
static const struct alert *find_stored(struct am *am, str labels, struct arena *mem)
{
    VEC(struct label) list = {0};
    for (struct label l; history_labels_next(&labels, &l);)
        vec_push_in(&list, mem, l);
    const struct labels *found = labels_find(&am->labels, list.items, list.count);
    return found ? alerts_find(am->alerts, found) : NULL;
}

// Returns whether the alert of an event without a recorded end is still firing. The alert store is
// checked, because the history may have lost the end.
static bool is_still_firing(struct am *am, const struct history_event *e, struct arena *mem)
{
    const struct alert *a = find_stored(am, e->labels, mem);
    return a && !alerts_is_over(am->alerts, a, env_now(am->env)) &&
           alert_firing_since(a) < add_saturated(e->time, HISTORY_MISSED_RESOLUTION);
}

// Writes the next of history_query.places, if the request has asked for them.
static void put_place(struct json_writer *w, const struct place **next)
{
    if (*next)
        json_member_place(w, (*next)++);
}

static void put_members(struct json_writer *w, const struct history_item *item,
                        const struct place **places)
{
    str members = item->event.members;
    struct history_member m;
    json_member_array(w, "alerts");
    for (size_t i = 0; i < HISTORY_MEMBERS_SHOWN && history_members_next(&members, &m); i++) {
        json_object_begin(w);
        json_member_fingerprint(w, "fingerprint", m.fingerprint);
        json_member_str(w, "status", m.is_resolved ? S("resolved") : S("firing"));
        if (item->member_labels[i].n > 0) {
            json_put_key(w, S("labels"));
            history_labels_put_json(w, item->member_labels[i]);
            put_place(w, places);
        }
        json_object_end(w);
    }
    json_array_end(w);
}

static void put_next_delivery(struct json_writer *w, struct history_next_delivery next)
{
    if (next.omitted_count == 0) {
        put_time(w, "deliveredAt", next.at);
        return;
    }
    put_time(w, "nextDeliveryAt", next.at);
    json_member_u64(w, "omitted", next.omitted_count);
}

static void put_item(struct json_writer *w, struct web_request *r, const struct history_item *item,
                     const struct place **places)
{
    static const char *const OTHER_TIME_KEYS[HISTORY_KIND_END] = {
        [HISTORY_FIRING] = "resolvedAt",
        [HISTORY_RESOLVED] = "firedAt",
        [HISTORY_FAILED] = "lastAttemptAt",
        [HISTORY_GAP] = "since",
    };
    struct history_event e = item->event;
    if (e.kind == HISTORY_FIRING && !e.other_time)
        e.outcome = is_still_firing(r->am, &e, r->x->mem) ? S("firing") : S("unknown");
    json_object_begin(w);
    history_event_put_json(w, &e);
    if (e.kind == HISTORY_MUTED)
        json_member_overlay(w, silences_find(r->am->silences, e.id));
    if (OTHER_TIME_KEYS[e.kind])
        put_time(w, OTHER_TIME_KEYS[e.kind], e.other_time);
    put_next_delivery(w, item->next_delivery);
    if (history_kind_is_of_alert(e.kind)) {
        json_member_fingerprint(w, "fingerprint", e.subject);
        put_place(w, places);
    }
    if (e.members.n > 0)
        put_members(w, item, places);
    json_object_end(w);
}

static void put_page(struct json_writer *w, const struct history_call *c)
{
    const struct history_query *q = c->query;
    const struct place *places = q->places.items;
    json_member_array(w, "events");
    for (size_t i = 0; i < q->count; i++) {
        const struct history_event *e = &q->items[i].event;
        // An earlier episode whose end was lost would otherwise be listed for every later range.
        if (e->kind == HISTORY_FIRING && e->time < q->scan.filter.from && !e->other_time &&
            !is_still_firing(c->r->am, e, c->r->x->mem))
            places = places ? places + 1 : NULL;
        else
            put_item(w, c->r, &q->items[i], &places);
    }
    json_array_end(w);
    if (q->skipped_count > 0)
        json_member_u64(w, "heartbeatsLeftOut", q->skipped_count);
    if (q->scan.state == SCAN_STOPPED)
        put_cursor(w, &q->scan.position);
}

static void put_alerts(struct json_writer *w, const struct history_call *c)
{
    const struct history_query *q = c->query;
    json_member_raw(w, "alerts", buf_str(&q->alerts));
    if (q->scan.state == SCAN_STOPPED)
        put_cursor(w, &q->scan.position);
    json_member_u64(w, "gaps", q->gap_count);
    put_time(w, "oldestEventAt", q->oldest_event_at);
}

static void put_summary(struct json_writer *w, const struct history_call *c)
{
    const struct history_query *q = c->query;
    put_time(w, "from", q->scan.filter.from);
    put_time(w, "to", q->scan.filter.to);
    history_report_put_json(w, &q->summary, c->top);
    put_time(w, "oldestEventAt", q->oldest_event_at);
    if (c->csv_table) {
        defer(buf_done) struct buf csv = {0};
        history_report_put_csv(&csv, &q->summary, c->csv_table);
        json_member_str(w, "csv", buf_str(&csv));
    }
}

// Writes the reasons why the response may lack events, apart from the recorded gaps.
static void put_status(struct json_writer *w, struct web_request *r)
{
    struct am_history *h = r->am->history;
    const struct history_stats *stats = history_stats(h->store);
    json_member_object(w, "status");
    put_time(w, "prunedUntil", stats->db.complete_since);
    json_member_u64(w, "queued", stats->queued);
    json_member_u64(w, "dropped", stats->dropped);
    json_member_nonempty(w, "writeError", err_str(&stats->error));
    json_put_key(w, S("unsharedPeers"));
    struct str_list peers = am_peers_without(r->am, h->channel, r->x->mem);
    json_put_strs(w, peers.items, peers.count);
    json_object_end(w);
}

// ---- requests ----------------------------------------------------------------------------------

static void call_free(void *owner)
{
    struct history_call *c = owner;
    tally_subtract(c->r->am->api->history_query_count, 1);
    env_timer_cancel(c->r->am->env, &c->timer);
    api_walk_cancel(&c->walk);
    history_query_free(c->query);
    mem_free(c);
}

static void reject(struct history_call *c, int status, str why)
{
    struct web_request *r = c->r;
    why = arena_str(r->x->mem, why);
    call_free(c);
    api_reply_text(r, status, why);
}

static void on_timeout(void *owner)
{
    reject(owner, 503, S("the history did not respond in time; its disk may be slow"));
}

static void respond(void *owner)
{
    struct history_call *c = owner;
    struct web_request *r = c->r;
    struct json_writer w = api_writer(r);
    json_object_begin(&w);
    c->put(&w, c);
    put_status(&w, r);
    json_object_end(&w);
    call_free(c);
    api_reply_written(r, 200, &w);
}

static bool has_words(struct history_filter *filter, const struct alert *a)
{
    if (filter->words.count == 0) // spares the encoding of each firing alert's labels
        return true;
    defer(arena_done) struct arena mem = {0};
    return history_filter_finds_words(filter, history_labels_of(a->labels, &mem));
}

static void add_firing(void *owner, struct alert *a, time_ns now)
{
    struct history_call *c = owner;
    if (!alert_is_resolved(a, now) && has_words(&c->query->scan.filter, a))
        history_summary_add_firing(&c->query->summary, a->labels, alert_changed_at(a, now), now);
}

static void on_done(void *owner, const struct err *err)
{
    struct history_call *c = owner;
    if (err->code != ERR_NONE) {
        reject(c, 503, err_str(err));
    } else if (c->query->bucket_count > 0) {
        c->walk = (struct api_walk){.r = c->r, .visit = add_firing, .on_end = respond, .owner = c};
        api_walk_begin(&c->walk);
    } else {
        respond(c);
    }
}

// Returns NULL if it has responded with an error.
static struct history_call *call_new(struct web_request *r, struct url_params *ret_params)
{
    struct am *am = r->am;
    if (!am->history) {
        api_reply_text(r, 404,
                       am->opt.safe_mode ? S("the history is off in safe mode")
                                         : S("the history is disabled by --history.retention=0"));
        return NULL;
    }
    if (am->api->history_query_count == QUERIES_MAX) {
        api_reply_text(r, 503, S("too many history queries are under way; try again later"));
        return NULL;
    }
    struct history_call *c = mem_new(struct history_call);
    *c = (struct history_call){
        .r = r, .query = history_query_new(env_random(am->env)), .top = TOP_DEFAULT};
    c->query->on_done = on_done;
    c->query->owner = c;
    am->api->history_query_count++;
    timer_init(&c->timer, on_timeout, c);
    env_timer_after(am->env, &c->timer, QUERY_TIME_MAX);
    web_on_cancel(r, call_free, c);
    url_params_parse(r->x->query, r->x->mem, ret_params);
    return c;
}

static void start(struct history_call *c, const struct err *invalid)
{
    if (invalid->code != ERR_NONE)
        reject(c, 400, err_str(invalid));
    else if (!history_query_start(c->query, c->r->am->history->store))
        reject(c, 503, S("shutting down"));
}

void api_get_history(struct web_request *r, UNUSED str id)
{
    struct err err = ERR_INIT;
    struct url_params p;
    struct history_call *c = call_new(r, &p);
    if (!c)
        return;
    struct history_query *q = c->query;
    c->put = put_page;
    q->limit = LIMIT_DEFAULT;
    q->wants_places = api_param_bool(&p, S("places"), false);
    q->scan.visits_ongoing = api_param_bool(&p, S("ongoing"), false);
    q->scan.filter.to = TIME_MAX;
    if (read_filter(r->am, &p, q, &err) && read_kinds(&p, &q->scan.filter.kinds, &err) &&
        read_count(&p, "limit", HISTORY_PAGE_EVENTS_MAX, &q->limit, &err))
        read_cursor(&p, &q->scan.position, &err);
    q->skips_heartbeats = !api_param_bool(&p, S("heartbeats"), true) &&
                          !history_filter_selects_by_name(&q->scan.filter);
    start(c, &err);
}

void api_get_history_alerts(struct web_request *r, UNUSED str id)
{
    struct err err = ERR_INIT;
    struct url_params p;
    struct history_call *c = call_new(r, &p);
    if (!c)
        return;
    struct history_query *q = c->query;
    c->put = put_alerts;
    q->lists_alerts = true;
    q->scan.filter.to = TIME_MAX;
    if (read_range(&p, env_now(r->am->env), &q->scan.filter, &err))
        read_cursor(&p, &q->scan.position, &err);
    start(c, &err);
}

void api_get_history_summary(struct web_request *r, UNUSED str id)
{
    struct err err = ERR_INIT;
    struct url_params p;
    struct history_call *c = call_new(r, &p);
    if (!c)
        return;
    struct history_query *q = c->query;
    c->put = put_summary;
    q->bucket_count = BUCKETS_DEFAULT;
    q->scan.filter.to = env_now(r->am->env);
    q->scan.filter.from = q->scan.filter.to - DUR_DAYS(1);
    if (read_filter(r->am, &p, q, &err) && read_count(&p, "top", TOP_MAX, &c->top, &err) &&
        read_offsets(&p, &q->summary, &err) && read_csv_table(&p, c, &err))
        read_count(&p, "buckets", HISTORY_BUCKETS_MAX, &q->bucket_count, &err);
    start(c, &err);
}

// ---- the resolutions of a link -----------------------------------------------------------------
// The alert store soon forgets a resolved alert, but the link in its notification (ack_link.h) may
// be opened hours later.

#define LINK_BACKDATING_MAX DUR_MINUTES(5) // by which a sender's endsAt may precede the link
#define LINK_ARRIVAL_MARGIN DUR_MINUTES(1) // by which a peer may record a start after the link
#define LINK_NAMED_MAX      5

struct link_resolutions { // in the query's arena
    struct ack_link_scope link;
    VEC(struct history_event) events; // newest first; they have only a subject, a time and labels
};

// Runs on the worker.
static bool add_resolution(struct history_scan *scan, struct history_db *db,
                           struct history_event *e)
{
    struct history_query *q = container_of(scan, struct history_query, scan);
    struct link_resolutions *found = q->visit_state;
    time_ns starts_at;
    if (!ack_link_find(&found->link, e->subject, &starts_at))
        return true;
    bool is_earlier_episode = e->time < starts_at;
    bool is_later_episode = e->other_time - LINK_ARRIVAL_MARGIN > found->link.made_at;
    if (is_earlier_episode || is_later_episode)
        return true;
    const struct history_event kept = {.subject = e->subject,
                                       .time = e->time,
                                       .labels = history_db_labels(db, e->subject, &q->mem)};
    vec_push_in(&found->events, &q->mem, kept);
    return true;
}

// Leaves out the alerts that the store has, since the link's page gets those from alerts_view.h.
static void put_resolutions(struct json_writer *w, const struct history_call *c)
{
    struct link_resolutions *found = c->query->visit_state;
    defer(map_done) struct map seen = {0};
    json_member_array(w, "ended");
    for (size_t i = 0; i < found->events.count; i++) {
        struct history_event *e = &found->events.items[i];
        uint64_t hash = hash_mix(e->subject, c->query->seed);
        if (map_find(&seen, hash, map_eq_any, NULL) ||
            find_stored(c->r->am, e->labels, c->r->x->mem))
            continue;
        map_insert(&seen, hash, e);
        if (seen.count > LINK_NAMED_MAX)
            continue;
        json_object_begin(w);
        json_member_fingerprint(w, "id", e->subject);
        json_put_key(w, S("labels"));
        history_labels_put_json(w, e->labels);
        json_member_u64(w, "resolvedAt", (uint64_t)MAX(e->time / DUR_MS(1), 0));
        json_object_end(w);
    }
    json_array_end(w);
    json_member_u64(w, "count", seen.count);
}

void api_get_link_resolutions(struct web_request *r, UNUSED str id)
{
    struct url_params p;
    struct history_call *c = call_new(r, &p);
    if (!c)
        return;
    struct history_query *q = c->query;
    struct link_resolutions *found = arena_new(&q->mem, struct link_resolutions);
    found->link =
        ack_link_read(url_param_first(&p, S("link"), NULL), am_acks_find_list, r->am, &q->mem);
    c->put = put_resolutions;
    q->visit_state = found;
    q->scan.visit = add_resolution;
    q->scan.filter.kinds = HISTORY_KIND_BIT(HISTORY_RESOLVED);
    q->scan.filter.from = found->link.made_at - LINK_BACKDATING_MAX;
    q->scan.filter.to = TIME_MAX;
    struct err err = ERR_INIT;
    if (ack_link_count(&found->link) == 0)
        err_set(&err, ERR_INVALID, "the link is unknown");
    start(c, &err);
}
