// SPDX-License-Identifier: Apache-2.0
#include "notify/templates/brief.h"

#include "base/model/annotations.h"
#include "base/model/matcher.h"
#include "base/text/web/url.h"
#include "notify/notify.h"
#include "notify/templates/markup.h"
#include "notify/truncate.h"

#define NAMES_MAX          16 // distinct alert names that a silence can cover
#define NAMES_SHOWN_MAX    2
#define PLACES_MAX         3
#define NOTES_MAX          5
#define LINKS_MAX          6
#define DESCRIBED_ROWS_MAX 3 // in a longer list, an alert with a summary has no description
#define HEADLINE_RUNES_MAX 64
#define WORD_RUNES_MAX     40

// Lists of names, of which the first that has a value counts.
#define SUMMARY     "summary"
#define DESCRIPTION "description message"
#define RUNBOOK     "runbook_url runbook"
#define DASHBOARD   "dashboard_url dashboard"
#define WORKLOAD    "deployment statefulset daemonset job_name persistentvolumeclaim"

struct ranking { // the alerts of one status; new ones come first, and then the more severe
    const struct tpldata_alert *top[BRIEF_ROWS_MAX];
    size_t ranks[BRIEF_ROWS_MAX];
    size_t count, new_count;
};

struct brief_survey {
    const struct tpldata *data;
    struct gotime now;
    const struct tzone *local;
    struct ranking firing, resolved;
    // The rest is about the subject.
    const struct ranking *subject;
    const struct tpldata_alert *worst;
    struct tplkv labels, annotations; // shared
    struct gotime began, ended;
    str names[NAMES_MAX + 1]; // one more shows that there are too many
    size_t name_count, acknowledged_count, over_count;
};

static str first_of(const struct tplkv *kv, const char *names)
{
    str value = S("");
    for (str name, rest = str_c(names); rest.n && value.n == 0;) {
        str_cut(rest, ' ', &name, &rest);
        value = str_trim(tplkv_get(kv, name));
    }
    return value;
}

static bool has_resolved(const struct tpldata_alert *a)
{
    return str_eq(a->status, S("resolved"));
}

// ---- the survey --------------------------------------------------------------------------------

static const char *const SEVERITIES[] = {"critical page emergency fatal disaster p1",
                                         "error high major p2", "warning warn medium p3",
                                         "minor low info p4 p5"};

static size_t severity_rank(const struct tpldata_alert *a)
{
    char bytes[16];
    struct buf lower = {.p = bytes, .cap = sizeof(bytes), .max = sizeof(bytes)};
    buf_put_lower(&lower, str_slice(tplkv_get(&a->labels, S("severity")), 0, sizeof(bytes) - 1));
    size_t rank = 0;
    while (rank < ARRAY_LEN(SEVERITIES) && !str_is_one_of(buf_str(&lower), SEVERITIES[rank]))
        rank++;
    return rank;
}

static void rank_alert(struct ranking *r, const struct tpldata_alert *a, size_t severity)
{
    size_t rank = a->is_known * (ARRAY_LEN(SEVERITIES) + 1) + severity;
    size_t at = MIN(r->count, (size_t)BRIEF_ROWS_MAX - 1);
    r->new_count += !a->is_known;
    if (r->count++ >= BRIEF_ROWS_MAX && r->ranks[at] <= rank)
        return;
    for (; at > 0 && r->ranks[at - 1] > rank; at--) {
        r->top[at] = r->top[at - 1];
        r->ranks[at] = r->ranks[at - 1];
    }
    r->top[at] = a;
    r->ranks[at] = rank;
}

static struct tplkv copy_of(const struct tplkv *kv, struct arena *mem)
{
    struct label *items = arena_array(mem, struct label, kv->count);
    for (size_t i = 0; i < kv->count; i++)
        items[i] = kv->items[i];
    return (struct tplkv){items, kv->count};
}

static void keep_shared(struct tplkv *copy, const struct tplkv *kv)
{
    struct label *items = (struct label *)copy->items;
    size_t kept = 0;
    for (size_t i = 0; i < copy->count; i++) {
        if (str_eq(tplkv_get(kv, items[i].name), items[i].value))
            items[kept++] = items[i];
    }
    copy->count = kept;
}

static void note_name(struct brief_survey *s, const struct tpldata_alert *a)
{
    str name = tplkv_get(&a->labels, S("alertname"));
    for (size_t i = 0; i < s->name_count; i++) {
        if (str_eq(s->names[i], name))
            return;
    }
    if (s->name_count < ARRAY_LEN(s->names))
        s->names[s->name_count++] = name;
}

static void survey_subject(struct brief_survey *s, struct arena *mem)
{
    s->labels = copy_of(&s->worst->labels, mem);
    s->annotations = copy_of(&s->worst->annotations, mem);
    s->began = s->worst->starts_at;
    s->ended = s->worst->ends_at;
    note_name(s, s->worst);
    note_name(s, s->subject->top[0] ?: s->worst);
    for (size_t i = 0; i < s->data->alert_count; i++) {
        const struct tpldata_alert *a = &s->data->alerts[i];
        if (has_resolved(a) != has_resolved(s->worst))
            continue;
        keep_shared(&s->labels, &a->labels);
        keep_shared(&s->annotations, &a->annotations);
        note_name(s, a);
        s->over_count += a->is_over;
        s->acknowledged_count += a->acknowledged_by != NULL;
        if (gotime_cmp(&a->starts_at, &s->began) < 0)
            s->began = a->starts_at;
        if (gotime_cmp(&a->ends_at, &s->ended) > 0)
            s->ended = a->ends_at;
    }
}

const struct brief_survey *brief_survey(const struct tpldata *d, time_ns now,
                                        const struct tzone *local, struct arena *mem)
{
    static const struct tpldata_alert NO_ALERT;
    struct brief_survey *s = arena_new(mem, struct brief_survey);
    *s = (struct brief_survey){
        .data = d, .now = gotime_from_ns(now), .local = local, .worst = &NO_ALERT};
    for (size_t i = 0, worst_rank = SIZE_MAX; i < d->alert_count; i++) {
        const struct tpldata_alert *a = &d->alerts[i];
        size_t severity = severity_rank(a);
        size_t rank = 2 * (has_resolved(a) * (ARRAY_LEN(SEVERITIES) + 1) + severity) + a->is_known;
        rank_alert(has_resolved(a) ? &s->resolved : &s->firing, a, severity);
        if (rank < worst_rank) {
            worst_rank = rank;
            s->worst = a;
        }
    }
    s->subject = s->firing.count ? &s->firing : &s->resolved;
    survey_subject(s, mem);
    return s;
}

// ---- words -------------------------------------------------------------------------------------

struct maker {
    const struct brief_survey *s;
    struct brief_room room;
    struct arena *mem;
};

static str cut(const struct maker *m, str text, size_t runes_max)
{
    bool is_cut;
    return truncate_runes(str_slice(text, 0, 4 * (runes_max + 1)), runes_max, &is_cut, m->mem);
}

static str line_within(const struct maker *m, str text, size_t runes_max)
{
    return truncate_to_line(cut(m, text, runes_max), m->mem);
}

static str line(const struct maker *m, str text)
{
    return line_within(m, text, m->room.text_runes / 2);
}

// "45 seconds", "15 minutes", "2 hours 5 minutes"; empty below one second.
static str duration_words(dur_ns d, struct arena *mem)
{
    static const struct {
        dur_ns length;
        const char *name;
    } UNITS[] = {{DUR_HOURS(24), "day"},
                 {DUR_HOURS(1), "hour"},
                 {DUR_MINUTES(1), "minute"},
                 {DUR_SECONDS(1), "second"}};
    struct buf out = {.mem = mem};
    if (d >= DUR_MINUTES(5))
        d -= d % DUR_MINUTES(1);
    for (size_t i = 0, used = 0; i < ARRAY_LEN(UNITS) && used < 2; i++) {
        long long n = d / UNITS[i].length;
        if (n > 0)
            buf_printf(&out, "%s%lld %s%s", out.n ? " " : "", n, UNITS[i].name, n > 1 ? "s" : "");
        used += out.n > 0;
        d %= UNITS[i].length;
    }
    return buf_str(&out);
}

static str time_between(const struct maker *m, const struct gotime *from, const struct gotime *to)
{
    return gotime_is_zero(from) ? S("") : duration_words(gotime_sub(to, from), m->mem);
}

static str time_words(const struct maker *m, struct gotime t)
{
    struct buf out = {.mem = m->mem};
    t = gotime_in(t, m->s->local);
    if (!gotime_is_zero(&t))
        buf_put_gotime(&out, &t, S("2 Jan 15:04 MST"));
    return buf_str(&out);
}

// Returns the labels that `known` lacks, without the alert's name.
static str label_words(const struct maker *m, const struct tplkv *kv, const struct tplkv *known)
{
    struct buf out = {.mem = m->mem, .max = 4 * m->room.text_runes};
    for (size_t i = 0; i < kv->count && out.n < 2 * m->room.text_runes; i++) {
        const struct label *l = &kv->items[i];
        if (str_eq(l->name, S("alertname")) || str_eq(tplkv_get(known, l->name), l->value))
            continue;
        str value = line_within(m, l->value, m->room.text_runes / 4);
        buf_printf(&out, "%s%.*s=%.*s", out.n ? ", " : "", STR(l->name), STR(value));
    }
    return line(m, buf_str(&out));
}

static str name_words(const struct maker *m)
{
    const struct brief_survey *s = m->s;
    struct buf out = {.mem = m->mem};
    for (size_t i = 0; i < MIN(s->name_count, (size_t)NAMES_SHOWN_MAX); i++) {
        buf_put(&out, i ? S(", ") : S(""));
        buf_put(&out, s->names[i].n ? line_within(m, s->names[i], HEADLINE_RUNES_MAX) : S("Alert"));
    }
    if (s->name_count > NAMES_SHOWN_MAX)
        buf_put(&out, S(", …"));
    return buf_str(&out);
}

static bool has_word(str text, str word)
{
    size_t at = str_find_str(text, word);
    return at != STR_NONE && (at == 0 || !char_is_alnum(str_at(text, at - 1))) &&
           !char_is_alnum(str_at(text, at + word.n));
}

// The namespace and pod are those of the exporter if its series have none of their own.
static bool names_exporter(const struct tplkv *labels)
{
    str job = first_of(labels, "job");
    return (str_ends(job, S("exporter")) || str_eq(job, S("kube-state-metrics"))) &&
           str_contains(first_of(labels, "pod"), job);
}

// Returns where the subject is, from wide to narrow, as far as the headline does not say it.
static str place_words(const struct maker *m, str headline)
{
    const struct tplkv *labels = &m->s->labels, *group = &m->s->data->group_labels;
    // Beside a namespace, `instance` and `job` usually name the exporter.
    bool is_kubernetes = first_of(labels, "namespace").n > 0;
    str places[2 * PLACES_MAX + 1] = {
        first_of(labels, "cluster environment env region datacenter site"),
        first_of(labels, "namespace service app"),
        first_of(labels, is_kubernetes ? WORKLOAD " pod node" : "host hostname node instance job")};
    if (names_exporter(labels) && first_of(labels, WORKLOAD).n == 0) {
        places[1] = first_of(labels, "node instance");
        places[2] = first_of(labels, "mountpoint device");
    }
    size_t count = PLACES_MAX;
    // With more group labels than that, as with `group_by: [...]`, they are no selection.
    for (size_t i = 0; group->count <= PLACES_MAX + 1 && i < group->count; i++) {
        if (!str_is_one_of(group->items[i].name, "alertname severity job"))
            places[count++] = group->items[i].value;
    }
    struct buf out = {.mem = m->mem};
    for (size_t i = 0, shown = 0; i < count && shown < PLACES_MAX; i++) {
        str place = line_within(m, places[i], WORD_RUNES_MAX);
        if (place.n && !has_word(headline, place) && !has_word(buf_str(&out), place))
            buf_printf(&out, "%s%.*s", shown++ ? ", " : "", STR(place));
    }
    return buf_str(&out);
}

// Returns the shared annotations that have no place of their own, and are not meant for programs.
static struct tplkv make_notes(const struct maker *m)
{
    const struct tplkv *shared = &m->s->annotations;
    struct label *notes = arena_array(m->mem, struct label, NOTES_MAX);
    size_t count = 0;
    for (size_t i = 0; i < shared->count && count < MIN(m->room.rows, (size_t)NOTES_MAX); i++) {
        str name = shared->items[i].name, value = str_trim(shared->items[i].value);
        bool has_place = str_is_one_of(name, SUMMARY " " DESCRIPTION) ||
                         (str_is_one_of(name, RUNBOOK " " DASHBOARD) && markup_is_web_url(value));
        if (value.n && !has_place && !str_starts(name, S("tocsin_")) && !str_starts(name, S("__")))
            notes[count++] = (struct label){line(m, name), line(m, value)};
    }
    return (struct tplkv){notes, count};
}

// ---- links -------------------------------------------------------------------------------------

static str alert_url(const struct maker *m, const struct tpldata_alert *a)
{
    struct buf url = {.mem = m->mem};
    tpldata_put_alert_url(m->s->data, a, &url);
    return buf_str(&url);
}

// A URL cannot be cut. The alert's page has the same links.
static str fitting_url(const struct maker *m, const struct tpldata_alert *a, str url)
{
    if (!markup_is_web_url(url))
        return S("");
    return url.n <= m->room.url_bytes ? url : alert_url(m, a);
}

// Returns matchers for the subject, or nothing if they would match every alert.
static str make_filter(const struct maker *m)
{
    const struct brief_survey *s = m->s;
    struct matchers all = {arena_array(m->mem, struct matcher, s->labels.count + 1), 0};
    struct buf names = {.mem = m->mem}, out = {.mem = m->mem, .max = m->room.url_bytes};
    for (size_t i = 0; s->name_count > 1 && s->name_count <= NAMES_MAX && i < s->name_count; i++) {
        buf_put(&names, i ? S("|") : S(""));
        buf_put(&names, tpldata_quote_receiver(str_slice(s->names[i], 0, out.max), m->mem));
    }
    if (names.n)
        all.items[all.count++] = (struct matcher){MATCH_RE, S("alertname"), buf_str(&names), NULL};
    for (size_t i = 0; i < s->labels.count; i++) {
        const struct label *l = &s->labels.items[i];
        all.items[all.count++] = (struct matcher){MATCH_EQ, l->name, l->value, NULL};
    }
    if (all.count)
        buf_put_matchers(&out, &all);
    return out.is_full ? S("") : buf_str(&out);
}

static str filter_url(const struct maker *m, const char *page, str filter)
{
    struct buf url = {.mem = m->mem};
    if (filter.n == 0)
        return alert_url(m, m->s->worst);
    buf_printf(&url, "%.*s/#/%s?filter=", STR(m->s->data->external_url), page);
    buf_put_query_escaped(&url, filter);
    return fitting_url(m, m->s->worst, buf_str(&url));
}

static str add_link(struct brief *b, str name, str url)
{
    assert(b->link_count < LINKS_MAX);
    if (markup_is_web_url(url))
        b->links[b->link_count++] = (struct brief_link){name, url};
    return url;
}

static void make_links(const struct maker *m, struct brief *b)
{
    const struct tpldata_alert *a = m->s->worst;
    struct buf ack = {.mem = m->mem};
    bool is_firing = b->firing.count > 0;
    str filter = make_filter(m), dashboard = first_of(&a->annotations, DASHBOARD);
    b->links = arena_array(m->mem, struct brief_link, LINKS_MAX);
    tpldata_put_ack_url(b->data, &ack);
    b->ack_url = add_link(b, S("Acknowledge"), buf_str(&ack));
    if (is_firing)
        b->runbook_url =
            add_link(b, S("Runbook"), fitting_url(m, a, first_of(&a->annotations, RUNBOOK)));
    b->dashboard_url = add_link(b, S("Dashboard"), fitting_url(m, a, dashboard));
    b->graph_url = add_link(b, S("Graph"), fitting_url(m, a, a->generator_url));
    if (is_firing)
        b->silence_url = add_link(b, S("Silence"), filter_url(m, "silences/new", filter));
    b->details_url = b->firing.count > 1 ? filter_url(m, "alerts", filter) : alert_url(m, a);
    if (!is_firing) // otherwise the page that acknowledges shows the alerts
        add_link(b, S("Details"), b->details_url);
}

// ---- the brief ---------------------------------------------------------------------------------

static str own_value(const struct tplkv *kv, const struct tplkv *shared, const char *names)
{
    str value = first_of(kv, names);
    return str_eq(value, first_of(shared, names)) ? S("") : value;
}

static struct brief_row make_row(const struct maker *m, const struct ranking *r,
                                 const struct tpldata_alert *a)
{
    const struct brief_survey *s = m->s;
    struct brief_row row = {
        .name = line(m, own_value(&a->labels, &s->labels, "alertname")),
        .labels = label_words(m, &a->labels, &s->labels),
        .url = alert_url(m, a),
        .duration = time_between(m, &a->starts_at, has_resolved(a) ? &a->ends_at : &s->now),
        .is_new = !a->is_known && r->new_count < r->count,
    };
    if (row.name.n + row.labels.n == 0)
        row.name = line(m, first_of(&a->labels, "alertname"));
    if (has_resolved(a)) {
        row.recovery_value = line(m, first_of(&a->annotations, RECOVERY_VALUE_ANNOTATION));
        return row;
    }
    row.acknowledged_by = line(m, str_c(a->acknowledged_by));
    row.summary = line(m, own_value(&a->annotations, &s->annotations, SUMMARY));
    if (row.summary.n == 0 || r->count <= DESCRIBED_ROWS_MAX)
        row.description = line(m, own_value(&a->annotations, &s->annotations, DESCRIPTION));
    row.runbook_url = fitting_url(m, a, own_value(&a->annotations, &s->annotations, RUNBOOK));
    return row;
}

static struct brief_list make_list(const struct maker *m, const struct ranking *r)
{
    struct brief_list list = {.count = r->count};
    if (r == m->s->subject && r->count == 1)
        return list;
    list.row_count = MIN(r->count, m->room.rows);
    list.unlisted_count = r->count - list.row_count;
    list.rows = arena_array(m->mem, struct brief_row, list.row_count);
    for (size_t i = 0; i < list.row_count; i++)
        list.rows[i] = make_row(m, r, r->top[i]);
    return list;
}

static void describe_firing(const struct maker *m, struct brief *b)
{
    const struct brief_survey *s = m->s;
    b->description = cut(m, first_of(&s->annotations, DESCRIPTION), m->room.text_runes);
    b->notes = make_notes(m);
    b->is_over = s->over_count == b->count;
    b->duration = b->is_over ? S("") : time_between(m, &s->began, &s->now);
    b->is_reminder = str_eq(s->data->notification_reason, notify_reason_str(NOTIFY_REPEAT));
    b->fallback_reason = line(m, s->data->fallback_reason);
    if (s->acknowledged_count < b->count)
        b->unanswered_for = duration_words(s->data->escalation_wait, m->mem);
    else if (b->count == 1)
        b->acknowledged_by = line(m, str_c(s->worst->acknowledged_by));
    if (b->summary.n)
        b->headline = cut(m, str_trim_right(b->summary, '.'), HEADLINE_RUNES_MAX);
}

const struct brief *brief_make(const struct brief_survey *s, struct brief_room room,
                               struct arena *mem)
{
    assert(room.rows <= BRIEF_ROWS_MAX);
    const struct maker m = {s, room, mem};
    struct brief *b = arena_new(mem, struct brief);
    *b = (struct brief){
        .data = s->data,
        .is_resolved = str_eq(s->data->status, S("resolved")),
        .severity = line_within(&m, first_of(&s->worst->labels, "severity"), WORD_RUNES_MAX / 2),
        .names = name_words(&m),
        .summary = line(&m, first_of(&s->annotations, SUMMARY)),
        .labels = label_words(&m, &s->labels, &(struct tplkv){0}),
        .began = time_words(&m, s->began),
        .count = s->subject->count,
        .firing = make_list(&m, &s->firing),
        .resolved = make_list(&m, &s->resolved),
    };
    b->headline = cut(&m, b->names, HEADLINE_RUNES_MAX);
    if (b->firing.count > 0) {
        describe_firing(&m, b);
    } else {
        b->ended = time_words(&m, s->ended);
        b->duration = time_between(&m, &s->began, &s->ended);
        b->recovery_value =
            b->count == 1 ? line(&m, first_of(&s->annotations, RECOVERY_VALUE_ANNOTATION)) : S("");
    }
    b->place = place_words(&m, b->headline);
    make_links(&m, b);
    return b;
}
