// SPDX-License-Identifier: Apache-2.0
// What one vmalert hears of another: a report, a listing, the state of a group. A state that was
// taken is passed on unchanged.
#include "rules/group/group_state.h"
#include "tests/support/fake_env.h"
#include "vmalert/cluster/report.h"
#include "vmalert/web/web_merge.h"

static void read_report(str bytes)
{
    defer(report_done) struct report report = {0};
    size_t at = 0;
    if (report_read(&report, bytes, NULL))
        report_find_group(&report, UINT64_MAX, &at);
}

static void read_listing(str bytes, bool of_groups)
{
    defer(web_merge_done) struct web_merge merge = {.name = of_groups ? S("groups") : S("alerts")};
    defer(buf_done) struct buf out = {0};
    web_merge_add(&merge, bytes, NULL);
    web_merge_add(&merge, bytes, NULL);
    web_merge_put(&merge, 2, 1, &out, NULL);
}

static void pass_state_on(str state, struct buf *out)
{
    struct fake_env fake;
    struct label_store labels;
    fake_env_init(&fake);
    label_store_init(&labels, 1);
    const struct rules_shared shared = {.env = &fake.env, .labels = &labels};
    const struct group_hooks hooks = {0};
    const struct rule_conf rule = {.name = S("A"), .id = 1}; // as in the corpus
    const struct group_conf conf = {.name = S("g"),
                                    .file = S("f"),
                                    .interval = DUR_MINUTES(1),
                                    .rules = &rule,
                                    .rule_count = 1};
    struct rule_files files = {.refs = 1};
    struct group *g = group_new_resting(&shared, &hooks, &files, &conf, false);
    if (group_state_take(g, state))
        group_state_put(g, SIZE_MAX, out);
    group_free(g);
    label_store_done(&labels);
    fake_env_done(&fake);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t n)
{
    defer(buf_done) struct buf first = {0}, second = {0};
    read_report(str_from(bytes, n));
    read_listing(str_from(bytes, n), true);
    read_listing(str_from(bytes, n), false);
    pass_state_on(str_from(bytes, n), &first);
    pass_state_on(buf_str(&first), &second);
    if (!str_eq(buf_str(&first), buf_str(&second)))
        abort();
    return 0;
}
