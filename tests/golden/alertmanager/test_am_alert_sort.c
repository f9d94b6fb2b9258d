// SPDX-License-Identifier: Apache-2.0
#include "tests/golden/alertmanager/am_cases.h"
#include "tests/support/cases.h"
#include "tests/unit/alertmanager/alert_tools.h"

static int compare(const void *a, const void *b)
{
    return alert_labels_cmp(*(struct labels *const *)a, *(struct labels *const *)b);
}

static const char *run_sort(struct am_case *c, const cJSON *v)
{
    const cJSON *alerts = case_get(v, "alerts"), *sorted = case_get(v, "sorted");
    size_t count = (size_t)cJSON_GetArraySize(alerts), i = 0;
    struct labels **sets = arena_array(c->mem, struct labels *, count);
    for (const cJSON *a = alerts->child; a; a = a->next)
        sets[i++] = am_case_labels(c, a);
    qsort(sets, count, sizeof(*sets), compare);
    const char *why = NULL;
    i = 0;
    for (const cJSON *s = sorted->child; s; s = s->next, i++) {
        struct labels *want = am_case_labels(c, s);
        if (want != sets[i] && !why)
            why = case_fail(c->mem, "place %zu is %s", i, am_case_labels_text(c, sets[i]));
        labels_unref(want);
    }
    for (i = 0; i < count; i++)
        labels_unref(sets[i]);
    return why;
}

static const char *run(const cJSON *v, struct arena *mem)
{
    struct am_case c;
    am_case_init(&c, mem);
    const char *why = case_get(v, "names") ? case_not_applicable(v, mem) : run_sort(&c, v);
    am_case_done(&c);
    return why;
}

static void am_alert_sort(void **state)
{
    (void)state;
    case_file_run("am-alert-sort", run);
}

int test_am_alert_sort(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(am_alert_sort)};
    return run_group("am-alert-sort", tests);
}
