// SPDX-License-Identifier: Apache-2.0
// brief_internal.h: what the files that make a brief share.
#pragma once
#include "base/model/annotations.h"
#include "base/model/place.h"
#include "notify/notify.h"
#include "notify/templates/brief.h"
#include "notify/templates/markup.h"
#include "notify/truncate.h"

#define VALUES_MAX         16 // distinct alert names or severities that a silence can cover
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

struct maker {
    const struct brief_survey *s;
    struct brief_room room;
    struct arena *mem;
};

static inline str first_of(const struct tplkv *kv, const char *names)
{
    str value = S("");
    for (str name, rest = str_c(names); rest.n && value.n == 0;) {
        str_cut(rest, ' ', &name, &rest);
        value = str_trim(tplkv_get(kv, name));
    }
    return value;
}

static inline bool has_resolved(const struct tpldata_alert *a)
{
    return str_eq(a->status, S("resolved"));
}

// ---- brief_survey.c ----------------------------------------------------------------------------

struct label_view brief_view_of(const struct tplkv *kv);
size_t brief_top_count(const struct ranking *r);

// ---- brief_words.c -----------------------------------------------------------------------------

str brief_cut(const struct maker *m, str text, size_t runes_max);
str brief_line_within(const struct maker *m, str text, size_t runes_max);
str brief_line(const struct maker *m, str text);
str brief_duration_words(dur_ns d, struct arena *mem);
str brief_time_between(const struct maker *m, const struct gotime *from, const struct gotime *to);
str brief_time_words(const struct maker *m, struct gotime t);
str brief_label_words(const struct maker *m, const struct tplkv *kv, const struct tplkv *known);
str brief_detail_words(const struct maker *m, const struct tplkv *kv, const struct place *p,
                       const struct tplkv *known);
str brief_shared_label_words(const struct maker *m);
str brief_name_words(const struct maker *m);
str brief_own_place_words(const struct maker *m, const struct place *p, bool is_firing);
str brief_place_words(const struct maker *m, str headline);
str brief_group_words(const struct maker *m);
struct tplkv brief_make_notes(const struct maker *m);

// ---- brief_links.c -----------------------------------------------------------------------------

str brief_alert_url(const struct maker *m, const struct tpldata_alert *a);
str brief_fitting_url(const struct maker *m, const struct tpldata_alert *a, str url);
void brief_make_links(const struct maker *m, struct brief *b);
