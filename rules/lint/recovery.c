// SPDX-License-Identifier: Apache-2.0
// The check recovery-threshold: a recovery threshold that vmalert ignores, or applies to a part
// of the expression.
#include "base/text/typo_distance.h"
#include "rules/lint/subject.h"
#include "rules/syntax/threshold.h"

#define TYPOS_MAX 3

static bool resembles_annotation(str key)
{
    return typo_distance(key, S(RECOVERY_THRESHOLD_ANNOTATION), TYPOS_MAX) != TYPO_TOO_FAR ||
           typo_distance(key, S("recovery_threshold"), 1) != TYPO_TOO_FAR ||
           (str_starts(key, S("tocsin")) && str_contains(key, S("threshold")));
}

static void report(const struct subject *s, enum lint_field field, str key, str why, str advice)
{
    subject_warn(s, LINT_RECOVERY_THRESHOLD, (struct lint_span){.field = field, .key = key},
                 arena_printf(s->mem, "the recovery threshold is ignored: %.*s", STR(why)), advice);
}

static void find_misplaced(const struct subject *s, enum lint_field field,
                           const struct yaml_str_map *texts)
{
    for (size_t i = 0; i < texts->count && !subject_is_full(s); i++) {
        str key = texts->items[i].key;
        if (resembles_annotation(key))
            report(s, field, key,
                   arena_printf(s->mem, "%.*s is %s", STR(subject_quote(s, key)),
                                field == LINT_IN_LABEL ? "a label" : "not its name"),
                   S("write " RECOVERY_THRESHOLD_ANNOTATION " under the rule's annotations"));
    }
}

void lint_recovery(const struct subject *s)
{
    str key = S(RECOVERY_THRESHOLD_ANNOTATION);
    struct err err = ERR_INIT;
    struct threshold t;
    if (!yaml_str_map_find(&s->rule->annotations, key)) {
        find_misplaced(s, LINT_IN_ANNOTATION, &s->rule->annotations);
        find_misplaced(s, LINT_IN_LABEL, &s->labels);
    } else if (s->rule->is_recording) {
        report(s, LINT_IN_ANNOTATION, key, S("a recording rule has no alerts"),
               S("move it to the alerting rule"));
    } else if (!threshold_read(s->group->type, s->rule, s->mem, &t, &err)) {
        report(s, LINT_IN_ANNOTATION, key, err_str(&err),
               S("correct it, or use keep_firing_for, which works with any rule"));
    } else if (t.guarded.n) {
        subject_warn(s, LINT_RECOVERY_THRESHOLD,
                     (struct lint_span){.field = LINT_IN_ANNOTATION, .key = key},
                     arena_printf(s->mem, "the recovery threshold applies to %.*s", STR(t.guarded)),
                     S("the alert also resolves when \"and\" or \"unless\" drops its series"));
    }
}
