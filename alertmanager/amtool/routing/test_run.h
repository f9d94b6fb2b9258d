// SPDX-License-Identifier: Apache-2.0
// test_run.h: runs the tests of a file against a configuration, and prints the results.
//
// A failure is an expectation that the configuration does not meet. An error is a mistake in the
// test, such as a receiver that does not exist; the test then has no verdict, and counts as failed.
//
// Files: test_run.c (one test, and the expectations about alerts), test_run_groups.c (groups and
// texts), test_run_print.c.
#pragma once
#include "alertmanager/amtool/routing/dry_run.h"
#include "alertmanager/amtool/routing/test_file.h"

struct json_writer;

#define TEST_FAILURES_MAX 100 // failures that are described for one test

struct test_failure {
    uint32_t line;   // of the expectation
    str subject;     // `alert {team="db"}`, `receiver pager`, …
    const char *key; // of the expectation: "receivers", "groups", …
    str expected, actual;
    struct route_list routes; // the routes that were taken
    VEC(str) notes;           // inhibitions, silences and time intervals that apply
};

struct test_result {
    const struct test_case *test;
    bool has_failed;
    VEC(struct test_failure) failures;
};

struct test_report { // of one file; it borrows from the file and the configuration
    str path;
    struct config_findings errors;
    VEC(struct test_result) results;
    size_t failed_count;
    struct arena mem;
};

void test_report_done(struct test_report *report);

static inline bool test_report_has_passed(const struct test_report *report)
{
    return report->errors.count == 0 && report->failed_count == 0;
}

struct test_run_options {
    struct env *env; // for time zones, and the clock if a test asks for `now`
    const struct config *config;
    const struct templates *templates;
    enum name_mode names;
};

void test_run_file(const struct test_file *file, const struct test_run_options *opt,
                   struct test_report *report);

void test_report_put(const struct test_report *report, struct buf *out);
void test_report_put_json(const struct test_report *report, struct json_writer *w);
