// SPDX-License-Identifier: Apache-2.0
// VictoriaMetrics' label sets: setting, removing.
#include "tests/golden/base/relabel_case.h"
#include "tests/support/cases.h"

static str printed(const struct label_list *labels, struct arena *mem)
{
    struct buf out = {0};
    buf_put_label_list(&out, labels);
    str s = arena_str(mem, buf_str(&out));
    buf_done(&out);
    return s;
}

static const char *check_text(str got, const cJSON *want, struct arena *mem)
{
    return !want || str_eq(got, case_text(want, mem)) ? NULL : case_fail(mem, "%.*s", STR(got));
}

static const char *run_case(const cJSON *c, struct arena *mem)
{
    str test = case_get_text(c, "test", mem);
    if (str_starts(test, S("LabelsUnmarshal")) || str_starts(test, S("NewLabelsFromString")) ||
        str_eq(test, S("LabelsRemoveLabelsWithDoubleUnderscorePrefix")))
        return case_not_applicable(c, mem);
    struct label_list labels = case_labels(case_get_text(c, "metric", mem), mem);
    if (str_eq(test, S("LabelsRemoveMetaLabels")))
        label_list_remove_meta(&labels);
    else if (str_eq(test, S("Labels_Set")))
        label_list_set_given(&labels, case_get_text(c, "name", mem),
                             case_get_text(c, "value", mem));
    else
        return case_fail(mem, "nobody knows %.*s", STR(test));
    return check_text(printed(&labels, mem), case_get(c, "resultExpected"), mem);
}

static void label_sets(void **state)
{
    (void)state;
    case_file_run("vm-labels", run_case);
}

int test_vm_labels(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(label_sets)};
    return run_group("vm-labels", tests);
}
