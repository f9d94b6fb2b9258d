// SPDX-License-Identifier: Apache-2.0
// one_step.h: operations on rules that vmalert spreads over several calls, as one call each.
#pragma once
#include "rules/alerting.h"
#include "rules/group.h"
#include "rules/recording.h"

static inline struct group *group_new(const struct rules_shared *shared,
                                      const struct group_hooks *hooks, struct rule_files *files,
                                      const struct group_conf *conf, bool strip_path)
{
    struct group *g = group_new_resting(shared, hooks, files, conf, strip_path);
    group_wake(g);
    return g;
}

static inline bool recording_apply(struct recording_rule *r, const struct query_result *result,
                                   time_ns ts, int64_t limit, struct arena *mem,
                                   struct series_list *out, struct err *err)
{
    struct recording_moves moves = {0};
    struct err why = ERR_INIT;
    struct series_list markers = {.mem = mem};
    recording_apply_slice(r, result, ts, limit, NULL, &moves, &markers, &why);
    recording_moves_done(&moves);
    if (why.code != ERR_NONE)
        return err_set(err, why.code, "%.*s", STR(err_str(&why)));
    for (size_t place = 0; recording_put_series(r, result, &place, out);) {}
    for (size_t i = 0; i < markers.count; i++) {
        const struct series *s = &markers.items[i];
        series_list_add(out, s->labels, s->label_count, s->samples->value, s->samples->ts_ms);
    }
    return true;
}

static inline bool alerting_apply(struct alerting_rule *r, const struct query_result *result,
                                  const struct alert_input *inputs, time_ns ts, int64_t limit,
                                  struct series_list *out, struct err *err)
{
    struct alert_moves moves = {0};
    struct err why = ERR_INIT;
    alerting_apply_slice(r, result, inputs, ts, limit, NULL, &moves, out, &why);
    alert_moves_done(&moves);
    if (why.code == ERR_NONE) {
        for (size_t place = 0; out && alerting_put_series(r, &place, ts, out);) {}
        return true;
    }
    if (err)
        *err = why;
    return false;
}
