// SPDX-License-Identifier: Apache-2.0
// test_run_internal.h: the state of the test that is running.
#pragma once
#include "alertmanager/amtool/routing/test_run.h"

struct test_run {
    const struct test_case *test;
    struct env *env;
    bool has_time; // the test or its file gives one
    struct dry_run dry;
    struct test_report *report;
    struct test_result result;
};

// Records a mistake in the test. Returns false.
bool test_run_error(struct test_run *run, const struct yaml_node *node, str why);
// Returns NULL, after recording an error, if the configuration has no such receiver.
const struct config_receiver *test_run_receiver(struct test_run *run, const struct yaml_node *node,
                                                str name);
// Records a failure, whose texts must be in the report's arena.
void test_run_fail(struct test_run *run, const struct test_failure *failure);
// Adds the alert's routes to a failure, and notes on why they do not notify.
void test_run_explain(struct test_run *run, const struct dry_alert *a, struct test_failure *f);

void test_run_groups(struct test_run *run);
