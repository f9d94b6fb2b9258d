// SPDX-License-Identifier: Apache-2.0
#include "rules/file/datasource_choice.h"

#include "rules/file/err_list.h"
#include "rules/file/rule_file.h"

bool datasource_dialect_parse(str text, enum datasource_dialect *ret, struct err *err)
{
    static const char *const NAMES[] = {[DIALECT_UNSPECIFIED] = "",
                                        [DIALECT_VICTORIAMETRICS] = "victoriametrics",
                                        [DIALECT_PROMETHEUS] = "prometheus"};
    for (size_t i = 0; i < ARRAY_LEN(NAMES); i++) {
        if (str_eq(text, str_c(NAMES[i]))) {
            *ret = (enum datasource_dialect)i;
            return true;
        }
    }
    return err_set(err, ERR_INVALID, "unknown dialect \"%.*s\", want victoriametrics or prometheus",
                   STR(text));
}

void datasource_choose(struct group_conf *g, const struct datasource_choices *choices)
{
    for (size_t i = 0; i < choices->count; i++) {
        const struct datasource_choice *c = &choices->named[i];
        if (g->datasource.n ? str_eq(g->datasource, c->name) : c->default_for >> g->type & 1) {
            g->datasource = c->name;
            g->dialect = c->dialect;
            return;
        }
    }
    if (str_eq(g->datasource, DATASOURCE_DEFAULT))
        g->datasource = (str){0};
    g->dialect = g->datasource.n ? DIALECT_UNSPECIFIED : choices->default_dialect;
}

bool datasource_check_choice(str name, const struct datasource_choices *choices, struct err *err)
{
    bool is_known = name.n == 0 || !choices->is_complete;
    for (size_t i = 0; i < choices->count; i++)
        is_known |= str_eq(name, choices->named[i].name);
    if (is_known)
        return true;
    defer(buf_done) struct buf text = {0};
    buf_put_quoted_excerpt(&text, name);
    buf_put(&text, choices->count ? S("; -datasource.config has ")
                                  : S("; define it in -datasource.config"));
    for (size_t i = 0; i < choices->count; i++)
        buf_printf(&text, "%s%.*s", i ? ", " : "", STR(choices->named[i].name));
    return err_set(err, ERR_NOT_FOUND, "unknown datasource %.*s", STR(buf_str(&text)));
}
