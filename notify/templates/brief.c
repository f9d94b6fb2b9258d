// SPDX-License-Identifier: Apache-2.0
// Makes a brief's title, its text and its rows.
#include "notify/templates/brief_internal.h"

#define TITLE_RUNES        102 // for the headline and the place, beside a usual tag
#define HEADLINE_RUNES_MIN 40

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
        .name = brief_line(m, own_value(&a->labels, &s->labels, "alertname")),
        .severity = brief_line(m, own_value(&a->labels, &s->labels, "severity")),
        .other_labels = brief_detail_words(m, &a->labels, &r->places[i], &s->labels),
        .place = brief_own_place_words(m, &r->places[i], !has_resolved(a)),
        .labels = brief_label_words(m, &a->labels, &s->labels),
        .url = brief_alert_url(m, a),
        .duration = brief_time_between(m, &a->starts_at, has_resolved(a) ? &a->ends_at : &s->now),
        .is_new = !a->is_known && r->new_count < r->count,
    };
    if (row.name.n + row.place.n == 0)
        row.name = brief_line(m, first_of(&a->labels, "alertname"));
    if (has_resolved(a)) {
        row.recovery_value = brief_line(m, first_of(&a->annotations, RECOVERY_VALUE_ANNOTATION));
        return row;
    }
    row.acknowledged_by = brief_line(m, str_c(a->acknowledged_by));
    str summary = first_of(&a->annotations, SUMMARY);
    row.summary = str_eq(summary, shared_summary(s)) ? S("") : brief_line(m, summary);
    if (row.summary.n == 0 || is_described(m, r, i))
        row.description = brief_line(
            m, without_label_dump(own_value(&a->annotations, &s->annotations, DESCRIPTION)));
    row.runbook_url = brief_fitting_url(m, a, own_value(&a->annotations, &s->annotations, RUNBOOK));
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
    for (size_t i = list.row_count; i < brief_top_count(r); i++) {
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
    b->description = brief_cut(m, description, m->room.text_runes);
    b->notes = brief_make_notes(m);
    b->is_over = s->over_count == b->count;
    b->duration = b->is_over ? S("") : brief_time_between(m, &s->began, &s->now);
    b->is_reminder = str_eq(s->data->notification_reason, notify_reason_str(NOTIFY_REPEAT));
    b->fallback_reason = brief_line(m, s->data->fallback_reason);
    if (s->acknowledged_count < b->count)
        b->unanswered_for = brief_duration_words(s->data->escalation_wait, m->mem);
    else if (b->count == 1)
        b->acknowledged_by = brief_line(m, str_c(s->worst->acknowledged_by));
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
    size_t place_bytes = brief_place_words(m, brief_cut(m, text, HEADLINE_RUNES_MAX)).n;
    size_t room = TITLE_RUNES - MIN(place_bytes, (size_t)TITLE_RUNES - HEADLINE_RUNES_MIN);
    b->headline = brief_cut(m, text, MIN(room, (size_t)HEADLINE_RUNES_MAX));
    b->place = brief_place_words(m, b->headline);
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
        .severity =
            brief_line_within(&m, first_of(&s->worst->labels, "severity"), WORD_RUNES_MAX / 2),
        .level = severity_str(tpldata_severity(s->data)),
        .names = brief_name_words(&m),
        .group = brief_group_words(&m),
        .summary = brief_line(&m, shared_summary(s)),
        .labels = brief_shared_label_words(&m),
        .began = brief_time_words(&m, s->began),
        .count = s->subject->count,
        .firing = make_list(&m, &s->firing),
        .resolved = make_list(&m, &s->resolved),
    };
    if (b->firing.count > 0) {
        describe_firing(&m, b);
    } else {
        b->ended = brief_time_words(&m, s->ended);
        b->duration = brief_time_between(&m, &s->began, &s->ended);
        b->recovery_value =
            b->count == 1 ? brief_line(&m, first_of(&s->annotations, RECOVERY_VALUE_ANNOTATION))
                          : S("");
    }
    make_tag(&m, b);
    make_title(&m, b);
    brief_make_links(&m, b);
    return b;
}
