// SPDX-License-Identifier: Apache-2.0
// Runs cases/settings.cases: selectors, relabeling rules, and the settings of TLS and the web
// server.
#define BANNED_ALLOW_IMPURE // calls.h reads files
#include "base/model/relabel.h"
#include "base/model/selector.h"
#include "base/model/webconf.h"
#include "base/text/yaml/yaml_print.h"
#include "tests/unit/base/calls.h"

static bool bind(const struct call *c, const struct yaml_struct *type, void *to)
{
    struct yaml_node *root;
    return yaml_parse(c->args[0], NULL, c->mem, &root, c->err) &&
           yaml_bind(&(struct yaml_binder){.mem = c->mem}, root, type, to, c->err);
}

// Prints one alternative on each line.
static void call_selector(const struct call *c)
{
    static const char *const OPS[2][2] = {{"=", "!="}, {"=~", "!~"}};
    defer(selector_done) struct selector s;
    selector_parse(c->args[0], c->mem, &s, c->err);
    for (size_t i = 0; i < s.count; i++) {
        for (size_t k = 0; k < s.alternatives[i].count; k++) {
            const struct mql_filter *it = &s.alternatives[i].items[k].filter;
            buf_printf(c->out, "%s%.*s%s%.*s", k ? ", " : "", STR(it->label),
                       OPS[it->is_regexp][it->is_negative], STR(it->value));
        }
        buf_put_c(c->out, '\n');
    }
}

// Applies a rule to labels, or without labels prints it.
static void call_rule(const struct call *c)
{
    struct relabel_conf conf = {0};
    struct label_list labels = {.mem = c->mem};
    struct relabel *rule;
    if (!bind(c, &RELABEL_CONF_YAML, &conf) ||
        !relabel_new(&(struct yaml_list){&conf, 1}, &rule, c->err))
        return;
    for (str rest = c->args[1], name, value; str_cut(rest, '=', &name, &rest);) {
        str_cut(rest, ' ', &value, &rest);
        label_list_add(&labels, name, value);
    }
    if (labels.count == 0)
        yaml_print(c->out, &RELABEL_CONF_YAML, &conf);
    relabel_apply(rule, &labels);
    for (size_t i = 0; i < labels.count; i++)
        buf_printf(c->out, "%s%.*s=%.*s", i ? " " : "", STR(labels.items[i].name),
                   STR(labels.items[i].value));
    relabel_free(rule);
}

static void call_matches_all(const struct call *c)
{
    buf_put(c->out, relabel_regex_is_default(c->args[0]) ? S("yes") : S("no"));
}

static void call_client(const struct call *c)
{
    struct tlsconf t = {0};
    if (bind(c, &TLS_CLIENT_YAML, &t) && tlsconf_check_client(&t, c->err))
        buf_put(c->out, S("valid"));
}

static void call_web(const struct call *c)
{
    struct webconf w;
    if (!webconf_parse(c->args[0], S("/etc"), c->mem, &w, c->err))
        return;
    buf_put(c->out, S("valid, interval "));
    buf_put_dur_go(c->out, w.rate_limit.interval);
    if (w.has_tls && w.tls.is_server)
        buf_printf(c->out, ", %.*s %.*s %.*s", STR(w.tls.cert.file), STR(w.tls.key.file),
                   STR(w.tls.ca.file));
}

static const struct callee CALLEES[] = {
    {"selector", call_selector}, {"rule", call_rule}, {"matches-all", call_matches_all},
    {"client", call_client},     {"web", call_web},   {0},
};

static void settings_are_read_or_refused_with_a_reason(UNUSED void **state)
{
    calls_check("tests/unit/base/model/cases/settings.cases", CALLEES, NULL);
}

static void a_bcrypt_hash_has_a_version_a_cost_and_53_characters(UNUSED void **state)
{
    static const char *const BAD[] = {"$3y$10$a", "$2c$10$a", "$2y.10$a", "$2y$0:$a", "$2y$10.a",
                                      "$2y$03$a", "$2y$32$a", "$2y$10$-", "$2y$10$"};
    defer(arena_done) struct arena mem = {0};
    assert_true(webconf_is_bcrypt(arena_printf(&mem, "$2y$31$./%051d", 0)));
    for (size_t i = 0; i < ARRAY_LEN(BAD); i++)
        assert_false(webconf_is_bcrypt(arena_printf(&mem, "%s%052d", BAD[i], 0)));
}

int test_settings(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(settings_are_read_or_refused_with_a_reason),
        cmocka_unit_test(a_bcrypt_hash_has_a_version_a_cost_and_53_characters),
    };
    return run_group("settings", tests);
}
