// SPDX-License-Identifier: Apache-2.0
#include "rules/expr_check.h"

#include "rules/err_list.h"
#include "rules/graphiteql.h"
#include "rules/logsql_stats.h"
#include "rules/metricsql/metricsql.h"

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
