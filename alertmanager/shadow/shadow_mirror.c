// SPDX-License-Identifier: Apache-2.0
// Copies the source's lists into the stores, and compares what each side makes of every alert.
#include "alertmanager/shadow/shadow_internal.h"
#include "alertmanager/states/silence_wire.h"
#include "base/text/codec/cursor.h"
#include "base/text/json/json_reader.h"

// How long an alert fires on without being listed, while that need not mean that it has resolved.
#define MIRROR_HOLD DUR_MINUTES(5)

enum aspect { ASPECT_ROUTING, ASPECT_SILENCE, ASPECT_INHIBITION, ASPECTS };

struct mirrored {
    struct labels *labels; // a reference
    uint64_t last_poll;
    uint64_t listed_by; // the processes that have ever listed it
    time_ns held_until; // in LISTED_NOT: until when a flush may still notify its resolution
    enum listing state;
    bool is_from_start; // it has been listed as active since the first poll
    // Both are valid while last_poll is being applied.
    str at_source[ASPECTS];
    bool is_muted_at_source;
    struct comparison {
        mono_ns period; // its began_at
        bool is_counted;
        struct {
            uint64_t with; // the processes whose latest list differed
            bool at_last_poll, is_reported;
        } differs[ASPECTS];
    } comparison;
};

static str text_of(const json *object, const char *key)
{
    return json_str(json_get(object, str_c(key)));
}

// Parses one item at a time, in the reader's arena, since a long list would make a large tree.
static const json *read_item(struct json_reader *r)
{
    arena_clear(r->mem);
    return json_parse(json_read_raw(r), false, r->mem, NULL);
}

static void set_state(struct shadow *s, struct mirrored *m, enum listing state)
{
    if (m->state == state)
        return;
    m->state = state;
    m->is_from_start = (m->is_from_start || s->poll.number == 1) && state != LISTED_NOT &&
                       !listing_is_muted(state);
    if (shadow_log_has_room(s))
        vec_push_in(&s->log.changes, &s->log.mem,
                    (struct change){m->labels->fingerprint, env_now(s->env), state});
}

static void report_rejected(struct shadow *s, str subject, str why)
{
    shadow_differs(s, subject,
                   (struct difference){"rejected", subject, S("listed"), why, .count = 1});
}

// ---- silences ----------------------------------------------------------------------------------

static struct silence_matcher_set read_matchers(const json *list, struct arena *mem)
{
    VEC(struct silence_matcher) all = {0};
    json_each (m, list)
        vec_push_in(&all, mem,
                    (struct silence_matcher){matcher_op_from_json(m), text_of(m, "name"),
                                             text_of(m, "value")});
    return (struct silence_matcher_set){all.items, all.count};
}

// The latest list wins, even if it is from a peer that lags, since its alerts are compared next.
static void mirror_silence(struct shadow *s, const json *v, struct arena *mem)
{
    time_ns now = env_now(s->env);
    str id = text_of(v, "id"), author = text_of(v, "createdBy"), comment = text_of(v, "comment");
    const struct silence *known = silences_find(s->server.silences, id);
    struct silence_times times = {.starts_at = shadow_time_of(v, "startsAt"),
                                  .ends_at = shadow_time_of(v, "endsAt"),
                                  .updated_at = known ? MAX(now, known->updated_at + 1) : now};
    if (known ? known->starts_at == times.starts_at && known->ends_at == times.ends_at &&
                    str_eq(known->created_by, author) && str_eq(known->comment, comment)
              : times.ends_at <= now)
        return;
    times.expires_at = add_saturated(MAX(now, times.ends_at), DUR_DAYS(1));
    struct silence_matcher_set set = read_matchers(json_get(v, S("matchers")), mem);
    const struct silence_input input = {
        .sets = &set, .set_count = 1, .created_by = author, .comment = comment};
    defer(buf_done) struct buf record = {0}, framed = {0};
    silence_encode(&input, id, &times, mem, &record);
    buf_put_uvarint(&framed, record.n);
    buf_put(&framed, buf_str(&record));
    size_t changed;
    silences_merge(s->server.silences, buf_str(&framed), &changed, NULL);
    known = silences_find(s->server.silences, id);
    if (!known || known->is_inert)
        report_rejected(s, arena_printf(mem, "silence %.*s", STR(id)),
                        known ? str_c(known->inert_why) : S("not stored"));
}

void shadow_mirror_silences(struct shadow *s, str list)
{
    defer(arena_done) struct arena mem = {0};
    defer(map_done) struct map listed = {0};
    struct json_reader r = json_reader_of(list, &mem);
    for (json_read_array(&r); json_read_item(&r);) {
        const json *v = read_item(&r);
        uint64_t id = xxh64(text_of(v, "id"));
        if (!map_find(&listed, id, map_eq_any, NULL))
            map_insert(&listed, id, s);
        mirror_silence(s, v, &mem);
    }
    if (s->opt.accepts_writes) // the other silences may be the shadow's own
        return;
    struct map_walk walk = {0};
    for (const struct silence *x; (x = silences_walk(s->server.silences, &walk, &(str){0}));) {
        if (x->ends_at > env_now(s->env) && !map_find(&listed, xxh64(x->id), map_eq_any, NULL))
            silences_expire(s->server.silences, arena_str(&mem, x->id), NULL, NULL, NULL);
    }
}

// ---- comparing an alert ------------------------------------------------------------------------

struct names {
    VEC_MEMBERS(str);
};

static str sorted_names(struct names names, struct arena *mem)
{
    defer(buf_done) struct buf text = {0};
    if (names.count > 1)
        qsort(names.items, names.count, sizeof(str), str_cmp_items);
    for (size_t i = 0; i < names.count; i++)
        buf_printf(&text, "%s%.*s", i ? ", " : "", STR(names.items[i]));
    return arena_str(mem, buf_str(&text));
}

static str silence_text(bool is_silenced)
{
    return is_silenced ? S("silenced") : S("not silenced");
}

static str inhibition_text(bool is_inhibited)
{
    return is_inhibited ? S("inhibited") : S("not inhibited");
}

// The two lists are not of one moment, so a difference counts only when it is seen again: by the
// next poll, or by the next one that reaches the same process.
static void compare_aspect(struct shadow *s, struct mirrored *m, enum aspect aspect, str ours,
                           uint64_t process)
{
    static const char *const KINDS[ASPECTS] = {"routing", "silence", "inhibition"};
    typeof(m->comparison.differs[0]) *d = &m->comparison.differs[aspect];
    bool differed = d->at_last_poll || (d->with & process);
    d->at_last_poll = !str_eq(ours, m->at_source[aspect]);
    d->with = d->at_last_poll ? d->with | process : d->with & ~process;
    bool is_explained = aspect == ASPECT_INHIBITION && m->state == LISTED_WITH_INHIBITOR;
    s->period.undecided_count += d->at_last_poll && !differed && !is_explained;
    if (!d->at_last_poll || !differed)
        return;
    defer(buf_done) struct buf labels = {0};
    buf_put_labels(&labels, m->labels);
    shadow_differs(s, labels_value(m->labels, S("alertname"), NULL),
                   (struct difference){KINDS[aspect], buf_str(&labels), m->at_source[aspect], ours,
                                       is_explained ? SHADOW_LOST_INHIBITION : NULL,
                                       .count = !d->is_reported});
    d->is_reported = true;
}

static void compare(struct shadow *s, struct mirrored *m, uint64_t process, struct arena *mem)
{
    struct comparison *c = &m->comparison;
    if (c->period != s->period.began_at) {
        *c = (struct comparison){.period = s->period.began_at};
    } else if (!c->is_counted) {
        c->is_counted = true;
        s->period.alert_count++;
    }
    defer(route_list_done) struct route_list routes = {0};
    struct names receivers = {0};
    route_match(s->server.config->route, m->labels, &routes);
    for (size_t i = 0; i < routes.count; i++)
        vec_push_in(&receivers, mem, routes.items[i]->receiver->name);
    compare_aspect(s, m, ASPECT_ROUTING, sorted_names(receivers, mem), process);
    compare_aspect(s, m, ASPECT_SILENCE,
                   silence_text(silences_mutes(s->server.silences, m->labels, NULL)), process);

    struct inhibit_hit hit;
    bool is_inhibited = inhibitor_mutes(s->server.inhibitor, m->labels, env_now(s->env), &hit);
    const struct mirrored *by =
        is_inhibited ? labels_map_find(&s->mirrored, hit.source->labels) : NULL;
    bool lists_inhibitor = by && by->last_poll == s->poll.number;
    if (lists_inhibitor && s->configs.has_same_inhibitions)
        set_state(s, m, LISTED_WITH_INHIBITOR);
    else
        set_state(s, m, m->is_muted_at_source ? LISTED_MUTED : LISTED_ACTIVE);
    if (!by || lists_inhibitor) // or else this process lacks the inhibiting alert
        compare_aspect(s, m, ASPECT_INHIBITION, inhibition_text(is_inhibited), process);
}

// ---- alerts ------------------------------------------------------------------------------------

static bool store(struct shadow *s, struct alert_draft *d, struct err *err)
{
    time_ns now = env_now(s->env);
    return alert_draft_complete(d, (struct zoned_time){now, 0}, MIRROR_HOLD,
                                config_name_mode(s->opt.matchers), err) &&
           alerts_put(s->server.alerts, d, 1, now, &(size_t){0}, err);
}

static struct label *read_labels(const json *object, struct arena *mem, size_t *ret_count)
{
    struct label *all = arena_array(mem, struct label, json_count(object) + 1);
    json_each (v, object)
        all[(*ret_count)++] = (struct label){json_key(v), json_str(v)};
    return all;
}

// Returns NULL if the store rejects the alert.
static struct mirrored *mirror_alert(struct shadow *s, const json *v, struct arena *mem)
{
    struct err err = ERR_INIT;
    time_ns ends_at = shadow_time_of(v, "endsAt"), hold_end = env_now(s->env) + MIRROR_HOLD;
    struct alert_draft d = {.starts_at.t = shadow_time_of(v, "startsAt"),
                            .ends_at.t = MAX(ends_at, hold_end),
                            .generator_url = text_of(v, "generatorURL")};
    d.labels = read_labels(json_get(v, S("labels")), mem, &d.label_count);
    d.annotations = read_labels(json_get(v, S("annotations")), mem, &d.annotation_count);
    if (!store(s, &d, &err)) {
        str name = text_of(json_get(v, S("labels")), "alertname");
        report_rejected(s, arena_printf(mem, "alert %.*s", STR(name)), err_str(&err));
        return NULL;
    }
    defer(labels_unref_p) struct labels *labels = alert_draft_labels(s->server.labels, &d);
    struct mirrored *m = labels_map_find(&s->mirrored, labels);
    if (!m) {
        m = mem_new(struct mirrored);
        m->labels = labels_ref(labels);
        labels_map_set(&s->mirrored, labels, m);
        shadow_note_alert(s, labels);
    }
    m->last_poll = s->poll.number;
    m->held_until = MIN(ends_at, hold_end);
    return m;
}

static void read_status(struct mirrored *m, const json *v, struct arena *mem)
{
    const json *status = json_get(v, S("status"));
    bool is_silenced = json_first(json_get(status, S("silencedBy")));
    bool is_inhibited = json_first(json_get(status, S("inhibitedBy")));
    struct names receivers = {0};
    json_each (receiver, json_get(v, S("receivers")))
        vec_push(&receivers, text_of(receiver, "name"));
    m->at_source[ASPECT_ROUTING] = sorted_names(receivers, mem);
    m->at_source[ASPECT_SILENCE] = silence_text(is_silenced);
    m->at_source[ASPECT_INHIBITION] = inhibition_text(is_inhibited);
    m->is_muted_at_source = is_silenced || is_inhibited;
    vec_done(&receivers);
}

static void resolve(struct shadow *s, const struct alert *a, struct arena *mem)
{
    time_ns now = env_now(s->env);
    if (!a || alert_is_resolved(a, now))
        return;
    struct alert_draft d = {
        .labels = (struct label *)label_view_of(a->labels, mem).items,
        .label_count = a->labels->count,
        .annotations = (struct label *)label_view_of(a->annotations, mem).items,
        .annotation_count = a->annotations->count,
        .starts_at.t = MIN(a->starts_at.t, now),
        .ends_at.t = now,
        .generator_url = symbol_str(a->generator_url),
    };
    store(s, &d, &(struct err)ERR_INIT); // a stored alert is valid, and needs no room
}

static void forget(struct shadow *s, struct mirrored *m)
{
    labels_map_set(&s->mirrored, m->labels, NULL);
    labels_unref(m->labels);
    mem_free(m);
}

// The list omits resolved alerts, but also those that this process has never received. Muting that
// begins after a resolution withholds it from the side that flushes later, so that is logged too.
static void follow_unlisted(struct shadow *s, struct mirrored *m, uint64_t process,
                            struct arena *mem)
{
    time_ns now = env_now(s->env);
    if (m->state != LISTED_NOT) {
        if (!(m->listed_by & process) && now < m->held_until) {
            set_state(s, m, listing_is_muted(m->state) ? m->state : LISTED_BY_SOME);
            return;
        }
        resolve(s, alerts_find(s->server.alerts, m->labels), mem);
        set_state(s, m, LISTED_NOT);
        *m = (struct mirrored){m->labels,
                               .held_until = now + shadow_tolerance(s, s->server.config->route)};
    }
    bool is_muted = silences_mutes(s->server.silences, m->labels, NULL) ||
                    inhibitor_mutes(s->server.inhibitor, m->labels, now, &(struct inhibit_hit){0});
    if (is_muted)
        set_state(s, m, LISTED_NOT_AND_MUTED);
    if (is_muted || now >= m->held_until)
        forget(s, m);
}

void shadow_mirror_alerts(struct shadow *s, str list, uint64_t process)
{
    defer(arena_done) struct arena mem = {0}, scratch = {0};
    struct json_reader r = json_reader_of(list, &scratch);
    struct mirrored *m;
    for (json_read_array(&r); json_read_item(&r);) {
        const json *v = read_item(&r);
        m = mirror_alert(s, v, &scratch);
        if (!m)
            continue;
        m->listed_by |= process;
        read_status(m, v, &mem);
    }
    for (size_t i = 0; (m = labels_map_next(&s->mirrored, &i)); arena_clear(&scratch)) {
        if (m->last_poll != s->poll.number)
            follow_unlisted(s, m, process, &scratch);
    }
    s->period.undecided_count = 0;
    for (size_t i = 0; (m = labels_map_next(&s->mirrored, &i)); arena_clear(&scratch)) {
        if (m->last_poll == s->poll.number)
            compare(s, m, process, &scratch);
    }
}

bool shadow_was_firing_at_start(const struct shadow *s, const struct labels *labels)
{
    const struct mirrored *m = labels_map_find(&s->mirrored, labels);
    return m && m->is_from_start;
}

void shadow_mirror_done(struct shadow *s)
{
    struct mirrored *m;
    for (size_t i = 0; (m = labels_map_next(&s->mirrored, &i));)
        forget(s, m);
    labels_map_done(&s->mirrored);
}
