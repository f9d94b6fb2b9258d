// SPDX-License-Identifier: Apache-2.0
#include "notify/templates/brief.h"

#include "base/model/annotations.h"
#include "base/model/matcher.h"
#include "base/model/place.h"
#include "base/model/severity.h"
#include "base/text/web/url.h"
#include "notify/notify.h"
#include "notify/templates/markup.h"
#include "notify/truncate.h"

#define VALUES_MAX         16 // distinct alert names or severities that a silence can cover
#define NAMES_SHOWN_MAX    2
#define GROUP_LABELS_MAX   4 // more, as with `group_by: [...]`, are no selection
#define NOTES_MAX          5
#define GROUP_RUNES_MAX    72  // leaves room for any tag in a title
#define TITLE_RUNES        102 // for the headline and the place, beside a usual tag
#define HEADLINE_RUNES_MIN 40
#define HEADLINE_RUNES_MAX 64
#define WORD_RUNES_MAX     40

// Lists of names, of which the first that has a value counts.
#define SUMMARY     "summary title"
#define DESCRIPTION "description message"
#define RUNBOOK     "runbook_url runbook"
#define DASHBOARD   "dashboard_url dashboard"

struct ranking { // the alerts of one status; new ones come first, and then the more severe
    const struct tpldata_alert *top[BRIEF_ROWS_MAX];
    size_t ranks[BRIEF_ROWS_MAX];
    struct place *places; // parallel to `top`
    size_t count, new_count;
};

struct label_values { // the distinct values of one label; an alert without the label adds ""
    str items[VALUES_MAX + 1]; // one more shows that there are too many
    size_t count;
};

struct brief_survey {
    const struct tpldata *data;
    struct gotime now;
    const struct tzone *local;
    struct ranking firing, resolved;
    // The rest is about the subject.
    const struct ranking *subject;
    const struct tpldata_alert *worst;
    struct place place;               // of `worst`
    struct tplkv labels, annotations; // shared
    struct gotime began, ended;
    struct label_values names, severities, priorities;
    size_t acknowledged_count, over_count;
    size_t top_count;    // the alerts that are as severe as `worst`
    bool is_top_unclear; // those alerts have different words, whose order is unknown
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

static size_t severity_rank_of(const struct tpldata_alert *a)
{
    return severity_rank(tplkv_get(&a->labels, S("severity")),
                         tplkv_get(&a->labels, S("priority")));
}

static void rank_alert(struct ranking *r, const struct tpldata_alert *a, size_t severity)
{
    size_t rank = a->is_known * SEVERITY_RANKS + severity;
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

static void note_value(struct label_values *values, const struct tpldata_alert *a, const char *name)
{
    str value = tplkv_get(&a->labels, str_c(name));
    for (size_t i = 0; i < values->count; i++) {
        if (str_eq(values->items[i], value))
            return;
    }
    if (values->count < ARRAY_LEN(values->items))
        values->items[values->count++] = value;
}

static void note_severity(struct brief_survey *s, const struct tpldata_alert *a)
{
    note_value(&s->severities, a, "severity");
    note_value(&s->priorities, a, "priority");
    if (severity_rank_of(a) != severity_rank_of(s->worst))
        return;
    s->top_count++;
    // "page" and "critical" mean the same. Of "blue" and "green", either may be the more severe.
    str own = first_of(&a->labels, "severity"), worst = first_of(&s->worst->labels, "severity");
    if (!str_eq_nocase(own, worst) && severity_of(worst, S("")) == SEVERITY_OTHER)
        s->is_top_unclear = true;
}

static struct label_view view_of(const struct tplkv *kv)
{
    return (struct label_view){kv->items, kv->count};
}

static struct place place_of_alert(const struct tpldata_alert *a)
{
    return place_of(view_of(&a->labels), view_of(&a->annotations));
}

static size_t top_count(const struct ranking *r)
{
    return MIN(r->count, (size_t)BRIEF_ROWS_MAX);
}

static void survey_places(struct brief_survey *s, struct arena *mem)
{
    size_t firing = top_count(&s->firing), count = firing + top_count(&s->resolved);
    struct place *places = arena_array(mem, struct place, count + 1);
    for (size_t i = 0; i < count; i++)
        places[i] = place_of_alert(i < firing ? s->firing.top[i] : s->resolved.top[i - firing]);
    places_distinguish(places, count);
    s->firing.places = places;
    s->resolved.places = places + firing;
    s->place = s->subject->count == 1 ? s->subject->places[0] : place_of_alert(s->worst);
}

static void survey_subject(struct brief_survey *s, struct arena *mem)
{
    s->labels = copy_of(&s->worst->labels, mem);
    s->annotations = copy_of(&s->worst->annotations, mem);
    s->began = s->worst->starts_at;
    s->ended = s->worst->ends_at;
    note_value(&s->names, s->worst, "alertname");
    for (size_t i = 0; i < top_count(s->subject); i++)
        note_value(&s->names, s->subject->top[i], "alertname");
    for (size_t i = 0; i < s->data->alert_count; i++) {
        const struct tpldata_alert *a = &s->data->alerts[i];
        if (has_resolved(a) != has_resolved(s->worst))
            continue;
        keep_shared(&s->labels, &a->labels);
        keep_shared(&s->annotations, &a->annotations);
        note_value(&s->names, a, "alertname");
        note_severity(s, a);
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
        size_t severity = severity_rank_of(a);
        size_t rank = 2 * (has_resolved(a) * SEVERITY_RANKS + severity) + a->is_known;
        rank_alert(has_resolved(a) ? &s->resolved : &s->firing, a, severity);
        if (rank < worst_rank) {
            worst_rank = rank;
            s->worst = a;
        }
    }
    s->subject = s->firing.count ? &s->firing : &s->resolved;
    survey_subject(s, mem);
    survey_places(s, mem);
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

static bool is_no_scrape_label(const struct place *p, const struct label *l)
{
    return !place_is_scrape_label(p, l);
}

static struct tplkv labels_where(const struct maker *m, const struct tplkv *kv,
                                 const struct place *p,
                                 bool (*is_kept)(const struct place *, const struct label *))
{
    struct label *kept = arena_array(m->mem, struct label, kv->count);
    size_t count = 0;
    for (size_t i = 0; i < kv->count; i++) {
        if (is_kept(p, &kv->items[i]))
            kept[count++] = kv->items[i];
    }
    return (struct tplkv){kept, count};
}

// Where room is short, details remain only if the alert's text does not say what it is about.
static str detail_words(const struct maker *m, const struct tplkv *kv, const struct place *p,
                        const struct tplkv *known)
{
    if (p->has_mentions && !m->room.has_labels)
        return S("");
    const struct tplkv details = labels_where(m, kv, p, place_is_detail);
    return cut(m, label_words(m, &details, known), m->room.text_runes / 4);
}

static str shared_label_words(const struct maker *m)
{
    const struct brief_survey *s = m->s;
    const struct tplkv none = {0};
    if (first_of(&s->worst->annotations, SUMMARY " " DESCRIPTION).n == 0)
        return label_words(m, &s->labels, &none);
    if (!m->room.has_labels)
        return detail_words(m, &s->labels, &s->place, &none);
    const struct tplkv shown = labels_where(m, &s->labels, &s->place, is_no_scrape_label);
    return label_words(m, &shown, &none);
}

static str name_words(const struct maker *m)
{
    const struct brief_survey *s = m->s;
    struct buf out = {.mem = m->mem};
    for (size_t i = 0; i < MIN(s->names.count, (size_t)NAMES_SHOWN_MAX); i++) {
        buf_put(&out, i ? S(", ") : S(""));
        str name = s->names.items[i];
        buf_put(&out, name.n ? line_within(m, name, HEADLINE_RUNES_MAX) : S("Alert"));
    }
    if (s->names.count > NAMES_SHOWN_MAX)
        buf_put(&out, S(", …"));
    return buf_str(&out);
}

static bool is_shared(const struct maker *m, const struct label *l)
{
    return str_eq(tplkv_get(&m->s->labels, l->name), l->value);
}

// Kubernetes' names often differ only at their ends, so a long one loses its middle.
static void put_place_label(const struct maker *m, const struct place *p, const struct label *l,
                            size_t runes_max, struct buf *out)
{
    struct buf text = {.mem = m->mem};
    buf_put_place_label(&text, p, l);
    buf_put(out, out->n ? S(", ") : S(""));
    buf_put(out, truncate_to_line(truncate_middle(buf_str(&text), runes_max, m->mem), m->mem));
}

// The row of a firing alert has its severity anyway.
static str own_place_words(const struct maker *m, const struct place *p, bool is_firing)
{
    struct buf out = {.mem = m->mem};
    for (size_t i = 0; i < p->count; i++) {
        bool is_shown = is_firing && str_eq(p->chosen[i]->name, S("severity"));
        if (!is_shown && !is_shared(m, p->chosen[i]))
            put_place_label(m, p, p->chosen[i], m->room.text_runes / 4, &out);
    }
    return buf_str(&out);
}

static bool may_fill(const struct place *p, const struct label *group_label)
{
    for (size_t i = 0; i < p->count; i++) {
        if (str_eq(p->chosen[i]->value, group_label->value))
            return false;
    }
    return !str_is_one_of(group_label->name, "alertname severity") &&
           !place_is_scrape_label(p, group_label);
}

// Returns where the subject is, as far as the headline does not say it. The group's labels follow,
// so that the titles of two groups differ.
static str place_words(const struct maker *m, str headline)
{
    const struct place *p = &m->s->place;
    const struct tplkv *group = &m->s->data->group_labels;
    struct buf out = {.mem = m->mem};
    size_t group_count = group->count <= GROUP_LABELS_MAX ? group->count : 0;
    for (size_t i = 0; i < p->count + group_count; i++) {
        const struct label *l = i < p->count ? p->chosen[i] : &group->items[i - p->count];
        bool fills = may_fill(p, l) && !str_eq(l->name, S("job"));
        bool is_wanted = i < p->count ? is_shared(m, l) : fills;
        if (is_wanted && !place_is_mentioned(headline, l->value))
            put_place_label(m, p, l, WORD_RUNES_MAX, &out);
    }
    return buf_str(&out);
}

// Names the group by its labels alone, so the result is the same in all its notifications.
static str group_words(const struct maker *m)
{
    const struct tplkv *group = &m->s->data->group_labels;
    const struct place p = place_of(view_of(group), (struct label_view){0});
    struct buf out = {.mem = m->mem};
    buf_put(&out, tplkv_get(group, S("alertname")));
    for (size_t i = 0; i < p.count; i++)
        put_place_label(m, &p, p.chosen[i], WORD_RUNES_MAX, &out);
    for (size_t i = 0; i < group->count && out.n < GROUP_RUNES_MAX; i++) {
        if (may_fill(&p, &group->items[i]))
            put_place_label(m, &p, &group->items[i], WORD_RUNES_MAX, &out);
    }
    return line_within(m, buf_str(&out), GROUP_RUNES_MAX);
}

// Returns the shared annotations that have no place of their own, and are not meant for programs.
static struct tplkv make_notes(const struct maker *m)
{
    const struct tplkv *shared = &m->s->annotations;
    struct label *notes = arena_array(m->mem, struct label, NOTES_MAX);
    size_t count = 0;
    for (size_t i = 0; i < shared->count && count < MIN(m->room.rows, (size_t)NOTES_MAX); i++) {
        str name = shared->items[i].name, value = str_trim(shared->items[i].value);
        bool has_place = str_is_one_of(name, "summary " DESCRIPTION) ||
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

// Returns a matcher for exactly these values. The value "" matches an alert without the label.
static struct matcher match_any_of(const struct maker *m, const char *name,
                                   const struct label_values *values)
{
    if (values->count == 1)
        return (struct matcher){MATCH_EQ, str_c(name), values->items[0], NULL};
    struct buf regex = {.mem = m->mem};
    for (size_t i = 0; i < values->count; i++) {
        str value = str_slice(values->items[i], 0, m->room.url_bytes); // a longer one never fits
        buf_put(&regex, i ? S("|") : S(""));
        buf_put(&regex, tpldata_quote_receiver(value, m->mem));
    }
    return (struct matcher){MATCH_RE, str_c(name), buf_str(&regex), NULL};
}

// Returns matchers for the alert names and for the labels that the subject shares. The array has
// room for two more matchers.
static struct matchers subject_matchers(const struct maker *m)
{
    const struct brief_survey *s = m->s;
    struct matchers all = {arena_array(m->mem, struct matcher, s->labels.count + 3), 0};
    if (s->names.count > 1 && s->names.count <= VALUES_MAX)
        all.items[all.count++] = match_any_of(m, "alertname", &s->names);
    for (size_t i = 0; i < s->labels.count; i++) {
        const struct label *l = &s->labels.items[i];
        all.items[all.count++] = (struct matcher){MATCH_EQ, l->name, l->value, NULL};
    }
    return all;
}

// Returns nothing if there are no matchers, or if their text is too long for a link.
static str filter_text(const struct maker *m, const struct matchers *all)
{
    struct buf out = {.mem = m->mem, .max = m->room.url_bytes};
    if (all->count)
        buf_put_matchers(&out, all);
    return out.is_full ? S("") : buf_str(&out);
}

// A person silences two warnings at 10:00. A critical alert in the same place at 10:30 must still
// page. The silence therefore covers only the names and severities of the subject. Returns nothing
// if no link can say that.
static str silence_filter(const struct maker *m)
{
    const struct brief_survey *s = m->s;
    if (MAX(s->names.count, MAX(s->severities.count, s->priorities.count)) > VALUES_MAX)
        return S("");
    struct matchers all = subject_matchers(m);
    if (all.count == 0)
        return S("");
    if (s->names.count == 1 && s->names.items[0].n == 0) // no alert has a name
        all.items[all.count++] = match_any_of(m, "alertname", &s->names);
    if (tplkv_get(&s->labels, S("severity")).n == 0) // the severities differ, or no alert has one
        all.items[all.count++] = match_any_of(m, "severity", &s->severities);
    if (s->priorities.count > 1)
        all.items[all.count++] = match_any_of(m, "priority", &s->priorities);
    return filter_text(m, &all);
}

// Returns a link to a page of the web UI, or nothing if the link is too long. A login proxy loses
// the fragment, so the query parameter `param` repeats the filter. Upstream's peers read only the
// fragment. `param` is NULL for a shorter link that does not survive a login.
static str filter_url(const struct maker *m, const char *page, const char *param, str filter)
{
    struct buf url = {.mem = m->mem};
    buf_printf(&url, "%.*s/", STR(m->s->data->external_url));
    if (param) {
        buf_printf(&url, "?%s=", param);
        buf_put_query_escaped(&url, filter);
    }
    buf_printf(&url, "#/%s?filter=", page);
    buf_put_query_escaped(&url, filter);
    bool fits = filter.n > 0 && url.n <= m->room.url_bytes;
    return fits && markup_is_web_url(buf_str(&url)) ? buf_str(&url) : S("");
}

// Returns a link to the list of the subject's alerts, or else to the most severe alert.
static str details_url(const struct maker *m)
{
    if (m->s->firing.count <= 1)
        return alert_url(m, m->s->worst);
    const struct matchers all = subject_matchers(m);
    str filter = filter_text(m, &all), url = filter_url(m, "alerts", "alerts", filter);
    if (url.n == 0)
        url = filter_url(m, "alerts", NULL, filter);
    return url.n ? url : alert_url(m, m->s->worst);
}

// If the matchers do not fit, the link shows the alerts, where the person can choose what to
// silence.
static str silence_url(const struct maker *m)
{
    str url = filter_url(m, "silences/new", "silence", silence_filter(m));
    return url.n ? url : details_url(m);
}

static str add_link(struct brief *b, str name, str url)
{
    assert(b->link_count < BRIEF_LINKS_MAX);
    if (markup_is_web_url(url))
        b->links[b->link_count++] = (struct brief_link){name, url};
    return url;
}

static void make_links(const struct maker *m, struct brief *b)
{
    const struct tpldata_alert *a = m->s->worst;
    struct buf ack = {.mem = m->mem};
    bool is_firing = b->firing.count > 0;
    str dashboard = first_of(&a->annotations, DASHBOARD);
    b->links = arena_array(m->mem, struct brief_link, BRIEF_LINKS_MAX);
    tpldata_put_ack_url(b->data, &ack);
    b->ack_url = add_link(b, S("Acknowledge"), buf_str(&ack));
    if (is_firing)
        b->runbook_url =
            add_link(b, S("Runbook"), fitting_url(m, a, first_of(&a->annotations, RUNBOOK)));
    b->dashboard_url = add_link(b, S("Dashboard"), fitting_url(m, a, dashboard));
    b->graph_url = add_link(b, S("Graph"), fitting_url(m, a, a->generator_url));
    if (is_firing)
        b->silence_url = add_link(b, S("Silence"), silence_url(m));
    b->details_url = details_url(m);
    if (!is_firing) // otherwise the page that acknowledges shows the alerts
        add_link(b, S("Details"), b->details_url);
    b->link_count = MIN(b->link_count, m->room.links);
}

// ---- the brief ---------------------------------------------------------------------------------

static str own_value(const struct tplkv *kv, const struct tplkv *shared, const char *names)
{
    str value = first_of(kv, names);
    return str_eq(value, first_of(shared, names)) ? S("") : value;
}

// A shared `title` stands in only for a missing summary, and not for summaries that differ.
static str shared_summary(const struct brief_survey *s)
{
    bool has_summary = first_of(&s->worst->annotations, "summary").n > 0;
    return first_of(&s->annotations, has_summary ? "summary" : SUMMARY);
}

// Many public rules end their description with a line that has all labels.
static str without_label_dump(str text)
{
    size_t dump = str_find_str(text, S("map["));
    str before, last_line;
    bool ends_in_dump = dump != STR_NONE && str_find(str_skip(text, dump), '\n') == STR_NONE &&
                        str_ends(text, S("]"));
    return ends_in_dump && str_cut_last(text, '\n', &before, &last_line) ? before : text;
}

static bool is_described(const struct maker *m, const struct ranking *r, size_t row)
{
    size_t severity = r->ranks[row] % SEVERITY_RANKS, ahead = 0;
    for (size_t i = 0; i < MIN(r->count, m->room.rows); i++)
        ahead += r->ranks[i] % SEVERITY_RANKS < severity + (i < row);
    return ahead < m->room.described;
}

static struct brief_row make_row(const struct maker *m, const struct ranking *r, size_t i)
{
    const struct tpldata_alert *a = r->top[i];
    const struct brief_survey *s = m->s;
    struct brief_row row = {
        .name = line(m, own_value(&a->labels, &s->labels, "alertname")),
        .severity = line(m, own_value(&a->labels, &s->labels, "severity")),
        .other_labels = detail_words(m, &a->labels, &r->places[i], &s->labels),
        .place = own_place_words(m, &r->places[i], !has_resolved(a)),
        .labels = label_words(m, &a->labels, &s->labels),
        .url = alert_url(m, a),
        .duration = time_between(m, &a->starts_at, has_resolved(a) ? &a->ends_at : &s->now),
        .is_new = !a->is_known && r->new_count < r->count,
    };
    if (row.name.n + row.place.n == 0)
        row.name = line(m, first_of(&a->labels, "alertname"));
    if (has_resolved(a)) {
        row.recovery_value = line(m, first_of(&a->annotations, RECOVERY_VALUE_ANNOTATION));
        return row;
    }
    row.acknowledged_by = line(m, str_c(a->acknowledged_by));
    str summary = first_of(&a->annotations, SUMMARY);
    row.summary = str_eq(summary, shared_summary(s)) ? S("") : line(m, summary);
    if (row.summary.n == 0 || is_described(m, r, i))
        row.description =
            line(m, without_label_dump(own_value(&a->annotations, &s->annotations, DESCRIPTION)));
    row.runbook_url = fitting_url(m, a, own_value(&a->annotations, &s->annotations, RUNBOOK));
    return row;
}

static struct brief_list make_list(const struct maker *m, const struct ranking *r)
{
    struct brief_list list = {.count = r->count};
    if (r == m->s->subject && r->count == 1)
        return list;
    list.row_count = MIN(r->count, m->room.rows);
    list.rows = arena_array(m->mem, struct brief_row, list.row_count + 1);
    for (size_t i = 0; i < list.row_count; i++)
        list.rows[i] = make_row(m, r, i);
    // New alerts must not displace the one whose severity the title has.
    for (size_t i = list.row_count; i < top_count(r); i++) {
        if (r->top[i] == m->s->worst)
            list.rows[list.row_count++] = make_row(m, r, i);
    }
    list.unlisted_count = r->count - list.row_count;
    return list;
}

static void describe_firing(const struct maker *m, struct brief *b)
{
    const struct brief_survey *s = m->s;
    str description = without_label_dump(first_of(&s->annotations, DESCRIPTION));
    b->description = cut(m, description, m->room.text_runes);
    b->notes = make_notes(m);
    b->is_over = s->over_count == b->count;
    b->duration = b->is_over ? S("") : time_between(m, &s->began, &s->now);
    b->is_reminder = str_eq(s->data->notification_reason, notify_reason_str(NOTIFY_REPEAT));
    b->fallback_reason = line(m, s->data->fallback_reason);
    if (s->acknowledged_count < b->count)
        b->unanswered_for = duration_words(s->data->escalation_wait, m->mem);
    else if (b->count == 1)
        b->acknowledged_by = line(m, str_c(s->worst->acknowledged_by));
}

// Many public rules end each summary with "(instance …)", even if that is an exporter's address.
static str without_instance(const struct maker *m, str summary)
{
    str end = arena_printf(m->mem, " (instance %.*s)", STR(first_of(&m->s->labels, "instance")));
    return str_ends(summary, end) ? str_slice(summary, 0, summary.n - end.n) : summary;
}

// The tag counts only the alerts that have its severity, as in [CRITICAL +26 others].
static void make_tag(const struct maker *m, struct brief *b)
{
    b->top_severity = m->s->is_top_unclear ? S("") : b->severity;
    b->top_count = b->top_severity.n ? m->s->top_count : b->count;
    b->lesser_count = b->count - b->top_count;
}

// A long place shortens the headline, which the text repeats.
static void make_title(const struct maker *m, struct brief *b)
{
    bool has_summary = b->firing.count > 0 && b->summary.n > 0;
    str text = has_summary ? str_trim_right(without_instance(m, b->summary), '.') : b->names;
    size_t place_bytes = place_words(m, cut(m, text, HEADLINE_RUNES_MAX)).n;
    size_t room = TITLE_RUNES - MIN(place_bytes, (size_t)TITLE_RUNES - HEADLINE_RUNES_MIN);
    b->headline = cut(m, text, MIN(room, (size_t)HEADLINE_RUNES_MAX));
    b->place = place_words(m, b->headline);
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
        .level = severity_str(tpldata_severity(s->data)),
        .names = name_words(&m),
        .group = group_words(&m),
        .summary = line(&m, shared_summary(s)),
        .labels = shared_label_words(&m),
        .began = time_words(&m, s->began),
        .count = s->subject->count,
        .firing = make_list(&m, &s->firing),
        .resolved = make_list(&m, &s->resolved),
    };
    if (b->firing.count > 0) {
        describe_firing(&m, b);
    } else {
        b->ended = time_words(&m, s->ended);
        b->duration = time_between(&m, &s->began, &s->ended);
        b->recovery_value =
            b->count == 1 ? line(&m, first_of(&s->annotations, RECOVERY_VALUE_ANNOTATION)) : S("");
    }
    make_tag(&m, b);
    make_title(&m, b);
    make_links(&m, b);
    return b;
}
