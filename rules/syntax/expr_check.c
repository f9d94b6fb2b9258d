// SPDX-License-Identifier: Apache-2.0
#include "rules/syntax/expr_check.h"

#include "rules/file/err_list.h"
#include "rules/metricsql/metricsql.h"
#include "rules/syntax/graphiteql.h"
#include "rules/syntax/logsql_stats.h"

struct language {
    const char *name;
    bool (*check)(str expr, struct err *err);
};

static const struct language LANGUAGES[] = {
    [RULE_PROMETHEUS] = {"MetricsQL", mql_check},
    [RULE_GRAPHITE] = {"GraphiteQL", graphiteql_check},
    [RULE_VLOGS] = {"LogsQL", logsql_check_stats},
};

bool rule_expr_check(enum rule_type type, str expr, struct err *err)
{
    const struct language *l = &LANGUAGES[type];
    if (l->check(expr, err))
        return true;
    defer(buf_done) struct buf quoted = {0}, cause = {0};
    buf_put_quoted_excerpt(&quoted, expr);
    buf_put_excerpt(&cause, err_str(err));
    return err_set(err, err->code, "bad %s expr: %.*s, err: %.*s", l->name, STR(buf_str(&quoted)),
                   STR(buf_str(&cause)));
}

static void note_selector(void *has_selector, const struct mql_expr *e,
                          UNUSED const struct mql_modifier *m)
{
    *(bool *)has_selector |= e && e->kind == MQL_SELECTOR;
}

bool rule_expr_reads_series(enum rule_type type, str expr)
{
    defer(arena_done) struct arena mem = {0};
    struct err err = ERR_INIT;
    const struct mql_expr *tree = type == RULE_PROMETHEUS ? mql_parse(expr, &mem, &err) : NULL;
    bool has_selector = false;
    if (tree)
        mql_visit(tree, note_selector, &has_selector);
    return !tree || has_selector;
}
