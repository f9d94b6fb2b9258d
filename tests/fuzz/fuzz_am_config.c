// SPDX-License-Identifier: Apache-2.0
// Any bytes as alertmanager.yml. What loads is printed; the printed text must load, and from then
// on print the same: an empty text is left out when it is printed, and reads back as the default.
// Every label set must find a route. (A webhook of the event recorder refuses the placeholder of
// its secret URL, as upstream's does: such a text does not load again.)
//
// A form feed ends the main file; the rest is part.yml, which it may include, and which is also
// its overlay. Variables are expanded. What does not load must have an error with a place.
#include "alertmanager/config/config.h"
#include "alertmanager/config/overlay.h"
#include "alertmanager/config/warnings/warnings.h"
#include "tests/support/fake_env.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_routes(const struct config *c)
{
    struct label_store store;
    label_store_init(&store, 1);
    struct label label = {S("a"), S("b")};
    struct labels *labels = labels_get(&store, &label, 1);
    struct route_list routes = {0};
    route_match(c->route, labels, &routes);
    if (routes.count == 0)
        abort();
    for (size_t i = 0; i < routes.count; i++)
        labels_unref(route_group_labels(routes.items[i], &store, labels));
    route_list_done(&routes);
    labels_unref(labels);
    label_store_done(&store);
}

static void check_printed(struct config *c, const struct config_options *opt)
{
    struct err err = ERR_INIT;
    struct config *second = config_load(config_printed(c), S("am.yml"), opt, &err);
    if (!second && c->recorder && c->recorder->webhooks.count)
        return;
    if (!second)
        abort();
    struct config *third = config_load(config_printed(second), S("am.yml"), opt, &err);
    if (!third || !str_eq(config_printed(third), config_printed(second)))
        abort();
    config_unref(second);
    config_unref(third);
}

static const char *find_variable(UNUSED void *owner, const char *name)
{
    static const char *const VALUES[] = {NULL, "", "1", "a: [b\n\"${A}"};
    return VALUES[strlen(name) % ARRAY_LEN(VALUES)];
}

static bool glob_part(UNUSED struct env *env, UNUSED str pattern, struct arena *mem, str **ret,
                      size_t *ret_count, UNUSED struct err *err)
{
    *ret = arena_new(mem, str);
    **ret = S("part.yml");
    *ret_count = 1;
    return true;
}

static void check_findings(const struct config_findings *findings, bool is_loaded)
{
    defer(buf_done) struct buf out = {0};
    if (is_loaded != (config_findings_count(findings, DIAGNOSTIC_ERROR) == 0))
        abort();
    for (size_t i = 0; i < findings->count; i++)
        config_finding_put(&findings->items[i], false, &out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct fake_env fake;
    fake_env_init(&fake);
    const struct config_options opt = {.env = &fake.env};
    struct err err = ERR_INIT;
    struct env_ops ops = *fake.env.ops;
    ops.glob = glob_part;
    fake.env.ops = &ops;
    str main, part;
    str_cut(str_from(data, size), '\f', &main, &part);
    fake_file_set(&fake, "part.yml", part);
    defer(config_findings_done) struct config_findings findings = {0};
    const struct config_options all = {
        .env = &fake.env, .env_find = find_variable, .findings = &findings};
    struct config *c = config_load(main, S("am.yml"), &all, &err);
    check_findings(&findings, c != NULL);
    if (!c && err.n == 0)
        abort();
    if (c) {
        check_routes(c);
        overlay_apply(c, &all, &(struct overlay_options){.path = S("part.yml")});
        check_routes(c);
        check_printed(c, &opt);
        defer(config_findings_done) struct config_findings warnings = {0};
        config_warnings(c, &(struct warning_options){.env = &fake.env}, &warnings);
    }
    config_unref(c);
    fake_env_done(&fake);
    return 0;
}
