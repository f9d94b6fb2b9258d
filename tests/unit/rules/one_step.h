// SPDX-License-Identifier: Apache-2.0
// one_step.h: operations on rules that vmalert spreads over several calls, as one call each.
#pragma once
#include "rules/group/group.h"
#include "rules/rule/alerting.h"
#include "rules/rule/recording.h"

static inline struct group *group_new(const struct rules_shared *shared,
                                      const struct group_hooks *hooks, struct rule_files *files,
                                      const struct group_conf *conf, bool strip_path)
{
    struct group *g = group_new_resting(shared, hooks, files, conf, strip_path);
    group_wake(g);
    return g;
}

// The markers outlive the list.
static inline void put_stale_markers(struct stale_list *stale, time_ns ts, struct series_list *out)
{
    while (out && stale_list_put_next(stale, ts, out))
        series_list_keep_texts(out, out->count - 1);
}

static inline bool recording_apply(struct recording_rule *r, const struct query_result *result,
                                   time_ns ts, int64_t limit, struct series_list *out,
                                   struct err *err)
{
    defer(stale_list_done) struct stale_list stale = {0};
    struct recording_moves moves = {0};
    struct err why = ERR_INIT;
    if (rule_check_limit(&r->rule, result, limit, &why))
        recording_apply_slice(r, result, ts, &(struct quota){0}, NULL, &moves, &stale, &why);
    recording_moves_done(&moves);
    if (why.code != ERR_NONE)
        return err_set(err, why.code, "%.*s", STR(err_str(&why)));
    for (size_t place = 0; recording_put_series(r, result, &place, out);) {}
    put_stale_markers(&stale, ts, out);
    return true;
}

static inline bool alerting_apply(struct alerting_rule *r, const struct query_result *result,
                                  const struct alert_input *inputs, time_ns ts, int64_t limit,
                                  struct series_list *out, struct err *err)
{
    defer(stale_list_done) struct stale_list stale = {0};
    struct alert_moves moves = {0};
    struct err why = ERR_INIT;
    if (alerting_check_limit(r, result, limit, &why))
        alerting_apply_slice(r, result, inputs, ts, NULL, &moves, &stale, &why);
    alert_moves_done(&moves);
    if (why.code == ERR_NONE) {
        put_stale_markers(&stale, ts, out);
        for (size_t place = 0; out && alerting_put_series(r, &place, ts, out);) {}
        return true;
    }
    if (err)
        *err = why;
    return false;
}
