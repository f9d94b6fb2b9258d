// SPDX-License-Identifier: Apache-2.0
#include "rules/file/tenant.h"

#include "rules/file/rule_file.h"
#include "tests/support/check.h"

static void spellings(UNUSED void **state)
{
    static const char *const MALFORMED[] = {
        "",   "a",          "1:",           ":1",     "1:2:3", "-1",
        " 1", "4294967296", "1:4294967296", "1/../2", "+1",    "multitenant"};
    struct tenant t = {0};
    for (size_t i = 0; i < ARRAY_LEN(MALFORMED); i++)
        assert_false(tenant_parse(str_c(MALFORMED[i]), &t, NULL));
    assert_true(tenant_parse(S("4294967295:007"), &t, NULL));
    assert_int_equal(t.account, UINT32_MAX);
    assert_int_equal(t.project, 7);
}

static void paths(UNUSED void **state)
{
    assert_true(tenant_check_path(S("/select/"), S("/select/"), NULL));
    assert_true(tenant_check_path(S("/select/eu"), S("/select/"), NULL));
    assert_false(tenant_check_path(S("/vm/select/1:2/prometheus"), S("/select/"), NULL));
    assert_false(tenant_check_path(S("/insert/multitenant"), S("/insert/"), NULL));
}

static struct rule_files *parse(const char *keys, enum tenant_mode mode, struct arena *mem)
{
    struct rule_file_text file = {.name = S("f"),
                                  .text = arena_printf(mem, "groups: [{name: g, %s}]", keys)};
    struct rule_file_options opt = {.default_interval = DUR_MINUTES(1),
                                    .tenants = {mode, .default_prometheus = S("5")}};
    struct err err = ERR_INIT;
    struct rule_files *files = rule_files_parse(&file, 1, &opt, &err);
    check_err(&err, "");
    return files;
}

static void one_tenant_is_one_group_however_it_is_written(UNUSED void **state)
{
    static const char *const KEYS[] = {"tenant: 5", "tenant: '05:0'", "labels: {vm_account_id: 5}"};
    defer(arena_done) struct arena mem = {0};
    defer(rule_files_unref_p) struct rule_files *by_default = parse("", TENANTS_REQUIRED, &mem);
    for (size_t i = 0; i < ARRAY_LEN(KEYS); i++) {
        defer(rule_files_unref_p) struct rule_files *same = parse(KEYS[i], TENANTS_REQUIRED, &mem);
        assert_int_equal(same->groups->id, by_default->groups->id);
        assert_int_equal(same->groups->checksum, by_default->groups->checksum);
        assert_int_equal(same->groups->labels.count, 2);
    }
    defer(rule_files_unref_p) struct rule_files *other = parse("tenant: 6", TENANTS_REQUIRED, &mem);
    assert_int_not_equal(other->groups->id, by_default->groups->id);
    defer(rule_files_unref_p) struct rule_files *none = parse("", TENANTS_REJECTED, &mem);
    assert_int_equal(none->groups->tenant.n + none->groups->labels.count, 0);
}

int test_tenant(void);
int test_tenant(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(spellings),
        cmocka_unit_test(paths),
        cmocka_unit_test(one_tenant_is_one_group_however_it_is_written),
    };
    return run_group("tenant", tests);
}
