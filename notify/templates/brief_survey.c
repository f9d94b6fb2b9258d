// SPDX-License-Identifier: Apache-2.0
// Ranks a message's alerts, and finds what they share.
#include "notify/templates/brief_internal.h"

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

struct label_view brief_view_of(const struct tplkv *kv)
{
    return (struct label_view){kv->items, kv->count};
}

static struct place place_of_alert(const struct tpldata_alert *a)
{
    return place_of(brief_view_of(&a->labels), brief_view_of(&a->annotations));
}

size_t brief_top_count(const struct ranking *r)
{
    return MIN(r->count, (size_t)BRIEF_ROWS_MAX);
}

static void survey_places(struct brief_survey *s, struct arena *mem)
{
    size_t firing = brief_top_count(&s->firing), count = firing + brief_top_count(&s->resolved);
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
    for (size_t i = 0; i < brief_top_count(s->subject); i++)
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
