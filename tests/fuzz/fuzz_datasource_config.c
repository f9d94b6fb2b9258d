// SPDX-License-Identifier: Apache-2.0
// Any bytes as -datasource.config. The file is rejected with a reason, or a group of any type gets
// a datasource that exists, and each name selects its own datasource.
#include "rules/file/rule_file.h"
#include "vmalert/flags/datasource_config.h"

static struct group_conf choose(enum rule_type type, str name, const struct datasource_choices *all)
{
    struct group_conf g = {.type = type, .datasource = name};
    datasource_choose(&g, all);
    return g;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t n)
{
    defer(arena_done) struct arena mem = {0};
    struct err err = ERR_INIT;
    const struct datasource_config *c =
        datasource_config_parse(str_from(bytes, n), (struct datasource_variables){0}, &mem, &err);
    assert((c != NULL) == (err.code == ERR_NONE));
    if (!c)
        return 0;
    const struct datasource_choices all = {c->choices, c->datasources.count, .is_complete = true};
    assert(choose(RULE_PROMETHEUS, S(""), &all).datasource.n == 0);
    assert(choose(RULE_VLOGS, DATASOURCE_DEFAULT, &all).datasource.n == 0);
    assert(datasource_check_choice(choose(RULE_VLOGS, S(""), &all).datasource, &all, NULL));
    assert(!datasource_check_choice(S("not a name"), &all, &err));
    for (size_t i = 0; i < all.count; i++) {
        struct group_conf g = choose(RULE_GRAPHITE, all.named[i].name, &all);
        assert(g.datasource.n > 0 && g.datasource.p == all.named[i].name.p);
    }
    return 0;
}
