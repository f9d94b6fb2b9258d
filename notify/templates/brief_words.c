// SPDX-License-Identifier: Apache-2.0
// Puts times, labels and places into words.
#include "notify/templates/brief_internal.h"

#define NAMES_SHOWN_MAX  2
#define GROUP_LABELS_MAX 4 // more, as with `group_by: [...]`, are no selection
#define NOTES_MAX        5
#define GROUP_RUNES_MAX  72 // leaves room for any tag in a title

str brief_cut(const struct maker *m, str text, size_t runes_max)
{
    bool is_cut;
    return truncate_runes(str_slice(text, 0, 4 * (runes_max + 1)), runes_max, &is_cut, m->mem);
}

str brief_line_within(const struct maker *m, str text, size_t runes_max)
{
    return truncate_to_line(brief_cut(m, text, runes_max), m->mem);
}

str brief_line(const struct maker *m, str text)
{
    return brief_line_within(m, text, m->room.text_runes / 2);
}

// "45 seconds", "15 minutes", "2 hours 5 minutes"; empty below one second.
str brief_duration_words(dur_ns d, struct arena *mem)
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

str brief_time_between(const struct maker *m, const struct gotime *from, const struct gotime *to)
{
    return gotime_is_zero(from) ? S("") : brief_duration_words(gotime_sub(to, from), m->mem);
}

str brief_time_words(const struct maker *m, struct gotime t)
{
    struct buf out = {.mem = m->mem};
    t = gotime_in(t, m->s->local);
    if (!gotime_is_zero(&t))
        buf_put_gotime(&out, &t, S("2 Jan 15:04 MST"));
    return buf_str(&out);
}

// Returns the labels that `known` lacks, without the alert's name.
str brief_label_words(const struct maker *m, const struct tplkv *kv, const struct tplkv *known)
{
    struct buf out = {.mem = m->mem, .max = 4 * m->room.text_runes};
    for (size_t i = 0; i < kv->count && out.n < 2 * m->room.text_runes; i++) {
        const struct label *l = &kv->items[i];
        if (str_eq(l->name, S("alertname")) || str_eq(tplkv_get(known, l->name), l->value))
            continue;
        str value = brief_line_within(m, l->value, m->room.text_runes / 4);
        buf_printf(&out, "%s%.*s=%.*s", out.n ? ", " : "", STR(l->name), STR(value));
    }
    return brief_line(m, buf_str(&out));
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
str brief_detail_words(const struct maker *m, const struct tplkv *kv, const struct place *p,
                       const struct tplkv *known)
{
    if (p->has_mentions && !m->room.has_labels)
        return S("");
    const struct tplkv details = labels_where(m, kv, p, place_is_detail);
    return brief_cut(m, brief_label_words(m, &details, known), m->room.text_runes / 4);
}

str brief_shared_label_words(const struct maker *m)
{
    const struct brief_survey *s = m->s;
    const struct tplkv none = {0};
    if (first_of(&s->worst->annotations, SUMMARY " " DESCRIPTION).n == 0)
        return brief_label_words(m, &s->labels, &none);
    if (!m->room.has_labels)
        return brief_detail_words(m, &s->labels, &s->place, &none);
    const struct tplkv shown = labels_where(m, &s->labels, &s->place, is_no_scrape_label);
    return brief_label_words(m, &shown, &none);
}

str brief_name_words(const struct maker *m)
{
    const struct brief_survey *s = m->s;
    struct buf out = {.mem = m->mem};
    for (size_t i = 0; i < MIN(s->names.count, (size_t)NAMES_SHOWN_MAX); i++) {
        buf_put(&out, i ? S(", ") : S(""));
        str name = s->names.items[i];
        buf_put(&out, name.n ? brief_line_within(m, name, HEADLINE_RUNES_MAX) : S("Alert"));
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
str brief_own_place_words(const struct maker *m, const struct place *p, bool is_firing)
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
str brief_place_words(const struct maker *m, str headline)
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
str brief_group_words(const struct maker *m)
{
    const struct tplkv *group = &m->s->data->group_labels;
    const struct place p = place_of(brief_view_of(group), (struct label_view){0});
    struct buf out = {.mem = m->mem};
    buf_put(&out, tplkv_get(group, S("alertname")));
    for (size_t i = 0; i < p.count; i++)
        put_place_label(m, &p, p.chosen[i], WORD_RUNES_MAX, &out);
    for (size_t i = 0; i < group->count && out.n < GROUP_RUNES_MAX; i++) {
        if (may_fill(&p, &group->items[i]))
            put_place_label(m, &p, &group->items[i], WORD_RUNES_MAX, &out);
    }
    return brief_line_within(m, buf_str(&out), GROUP_RUNES_MAX);
}

// Returns the shared annotations that have no place of their own, and are not meant for programs.
struct tplkv brief_make_notes(const struct maker *m)
{
    const struct tplkv *shared = &m->s->annotations;
    struct label *notes = arena_array(m->mem, struct label, NOTES_MAX);
    size_t count = 0;
    for (size_t i = 0; i < shared->count && count < MIN(m->room.rows, (size_t)NOTES_MAX); i++) {
        str name = shared->items[i].name, value = str_trim(shared->items[i].value);
        bool has_place = str_is_one_of(name, "summary " DESCRIPTION) ||
                         (str_is_one_of(name, RUNBOOK " " DASHBOARD) && markup_is_web_url(value));
        if (value.n && !has_place && !str_starts(name, S("tocsin_")) && !str_starts(name, S("__")))
            notes[count++] = (struct label){brief_line(m, name), brief_line(m, value)};
    }
    return (struct tplkv){notes, count};
}
