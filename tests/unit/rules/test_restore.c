// SPDX-License-Identifier: Apache-2.0
// Which failures of remote read end a pass over a group's rules.
#include "rules/group/restore.h"

#include "tests/support/check.h"
#include "tests/support/fake_env.h"
#include "tests/unit/rules/one_step.h"

struct query {
    query_done_fn *on_done;
    void *owner;
};

static struct query *start(void *owner, UNUSED const struct query_request *request,
                           query_done_fn *on_done, void *done_owner)
{
    struct query *q = owner;
    *q = (struct query){on_done, done_owner};
    return q;
}

static void on_done(void *is_done)
{
    *(bool *)is_done = true;
}

// Returns the number of queries in a pass over two rules, if each fails with `code`.
static size_t count_queries(enum err_code code)
{
    struct fake_env fake;
    fake_env_init(&fake);
    struct query query = {0};
    struct datasource remote_read = {.owner = &query, .start = start};
    struct rules_counters counters = {0};
    struct rules_shared shared = {
        .env = &fake.env, .templates.env = &fake.env, .counters = &counters};
    struct group_hooks hooks = {.remote_read = &remote_read, .is_member = true};
    struct rule_files files = {.refs = 1};
    const struct rule_conf rules[] = {{.name = S("A"), .id = 1}, {.name = S("B"), .id = 2}};
    const struct group_conf conf = {.name = S("g"),
                                    .file = S("/g.yml"),
                                    .interval = DUR_MINUTES(1),
                                    .concurrency = 1,
                                    .rules = rules,
                                    .rule_count = 2};
    struct group *g = group_new(&shared, &hooks, &files, &conf, false);
    g->is_started = true;

    bool is_done = false;
    size_t count = 0;
    struct err err = ERR_INIT;
    err_set(&err, code, "failed");
    assert_non_null(restore_start(g, on_done, &is_done));
    while (!is_done) {
        query.on_done(query.owner, &(struct query_outcome){0}, &err);
        count++;
    }
    group_free(g);
    fake_env_done(&fake);
    return count;
}

static void an_outage_ends_the_pass_and_a_large_response_does_not(void **state)
{
    (void)state;
    assert_int_equal(count_queries(ERR_NETWORK), 1);
    assert_int_equal(count_queries(ERR_BUDGET), 2);
}

int test_restore(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_outage_ends_the_pass_and_a_large_response_does_not),
    };
    return run_group("restore", tests);
}
