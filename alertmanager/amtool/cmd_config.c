// SPDX-License-Identifier: Apache-2.0
// amtool cluster show, config show, config routes show, config routes test.
#include "alertmanager/amtool/args.h"
#include "alertmanager/amtool/load.h"
#include "alertmanager/amtool/output.h"
#include "alertmanager/amtool/route_tree.h"
#include "alertmanager/config/diff/route_report.h"
#include "notify/json_members.h"

bool cmd_cluster_show(struct amtool *t, struct err *err)
{
    const json *status;
    struct output o = output_of(t);
    if (!load_status(t, &status, err))
        return false;
    output_cluster(&t->out, &o, member(status, "cluster"));
    return true;
}

bool cmd_config_show(struct amtool *t, struct err *err)
{
    const json *status;
    struct output o = output_of(t);
    if (!load_status(t, &status, err))
        return false;
    output_status(&t->out, &o, status);
    return true;
}

// ---- routes ------------------------------------------------------------------------------------

bool cmd_routes_show(struct amtool *t, struct err *err)
{
    defer(config_unref_p) struct config *config = load_config_chosen(t, err);
    t->has_plain_error = !config;
    if (!config)
        return false;
    buf_put(&t->out, S("Routing tree:\n"));
    route_tree_put(&t->out, config->route, NULL);
    buf_put_c(&t->out, '\n');
    return true;
}

static bool read_labels(struct amtool *t, struct label_array *ret, struct err *err)
{
    if (args_labels(t, &t->args, "Labels must be specified as key=value pairs", ret, err))
        return true;
    return err->code == ERR_INVALID ? false : err_wrap(err, "Failed to parse labels");
}

static void put_receivers(const struct route *root, const struct labels *labels, struct buf *out)
{
    struct route_list routes = {0};
    route_match(root, labels, &routes);
    for (size_t i = 0; i < routes.count; i++)
        buf_printf(out, "%s%.*s", i ? "," : "", STR(routes.items[i]->receiver->name));
    route_list_done(&routes);
}

static bool is_verified(const struct amtool *t, const struct buf *receivers)
{
    return t->routes.expected.n == 0 || str_eq(t->routes.expected, buf_str(receivers));
}

static bool test_routes_json(struct amtool *t, const struct config *config,
                             const struct labels *labels)
{
    defer(buf_done) struct buf receivers = {0};
    defer(route_list_done) struct route_list routes = {0};
    struct json_writer w = {.out = &t->out, .escape = JSON_ESCAPE_GO};
    put_receivers(config->route, labels, &receivers);
    route_match_with_fallbacks(config->route, labels, &routes);
    t->style = STYLE_TEXT;
    json_object_begin(&w);
    json_member_labels(&w, "labels", labels);
    json_member_array(&w, "receivers");
    for (size_t i = 0; i < routes.count && !routes.items[i]->primary; i++)
        json_put_str(&w, routes.items[i]->receiver->name);
    json_array_end(&w);
    route_report_put_list_json(&w, "routes", &routes);
    if (t->routes.expected.n)
        json_member_bool(&w, "verified", is_verified(t, &receivers));
    json_object_end(&w);
    buf_put_c(&t->out, '\n');
    return is_verified(t, &receivers);
}

static bool test_routes(struct amtool *t, const struct config *config, const struct labels *labels)
{
    defer(buf_done) struct buf receivers = {0};
    if (t->routes.with_tree) {
        buf_put(&t->out, S("Matching routes:\n"));
        route_tree_put(&t->out, config->route, labels);
        buf_put(&t->out, S("\n\n"));
    }
    put_receivers(config->route, labels, &receivers);
    buf_put(&t->out, buf_str(&receivers));
    buf_put_c(&t->out, '\n');
    if (is_verified(t, &receivers))
        return true;
    buf_put(&t->out, S("WARNING: Expected receivers did not match resolved receivers.\n"));
    return false;
}

bool cmd_routes_test(struct amtool *t, struct err *err)
{
    struct label_array given;
    defer(config_unref_p) struct config *config = load_config_chosen(t, err);
    if (!config || !read_labels(t, &given, err))
        return false;
    struct label_store store;
    label_store_init(&store, env_random(t->env));
    struct labels *labels = labels_get(&store, given.items, given.count);
    // Scripts read the text, and `output: json` in amtool's own file never applied to this command.
    bool is_json = t->has_output && output_of(t).kind == OUTPUT_JSON;
    bool ok = (is_json ? test_routes_json : test_routes)(t, config, labels); // prints its own error
    labels_unref(labels);
    label_store_done(&store);
    return ok;
}
