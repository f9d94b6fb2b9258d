// SPDX-License-Identifier: Apache-2.0
// Any bytes as a file of `amtool config test`. A file that is rejected has an error; one that is
// accepted runs, and its report is valid JSON and shows no secret. The same bytes are also reduced
// as the configuration that a server prints.
#include "alertmanager/amtool/routing/test_run.h"
#include "alertmanager/config/diff/skeleton.h"
#include "base/text/json/json_reader.h"
#include "base/text/json/json_writer.h"
#include "tests/support/fake_env.h"

#define SECRET "s3cr3t-of-the-fuzzer"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const str CONFIG = S_INIT(
    "route:\n"
    "  receiver: none\n"
    "  group_by: [alertname]\n"
    "  labels: {size: '{{ len .Alerts }}'}\n"
    "  routes:\n"
    "  - {matchers: [team=db], receiver: chat, continue: true, mute_time_intervals: [night]}\n"
    "  - {matchers: [severity=page], receiver: pager, escalation: true, group_by: ['...']}\n"
    "inhibit_rules: [{source_matchers: [alertname=Down], target_matchers: [team=db]}]\n"
    "time_intervals:\n"
    "- {name: night, time_intervals: [{times: [{start_time: '00:00', end_time: '06:00'}]}]}\n"
    "receivers:\n"
    "- name: none\n"
    "- name: chat\n"
    "  slack_configs: [{api_url: 'http://a.test/" SECRET "', fields: [{title: a, value: b}]}]\n"
    "- {name: pager, fallback: {receiver: chat}, pagerduty_configs: [{routing_key: " SECRET
    "}]}\n");

static void run(const struct test_file *file, struct test_report *report)
{
    static struct templates builtin; // parsing them takes longer than a run
    if (!builtin.text)
        templates_init_builtin(&builtin);
    struct fake_env fake;
    fake_env_init(&fake);
    struct config *config =
        config_load(CONFIG, S("am.yml"), &(struct config_options){.env = &fake.env}, NULL);
    assert(config);
    test_run_file(file, &(struct test_run_options){&fake.env, config, &builtin, NAME_UTF8}, report);
    assert(report->results.count == file->tests.count);

    struct buf out = {.mem = &report->mem};
    test_report_put_json(report, &(struct json_writer){.out = &out});
    assert(json_check(buf_str(&out), NULL));
    test_report_put(report, &out);
    assert(str_find_str(buf_str(&out), S(SECRET)) == STR_NONE);
    config_unref(config);
    fake_env_done(&fake);
}

static void reduce(str text, struct arena *mem)
{
    struct buf reduced = {.mem = mem};
    struct err err = ERR_INIT;
    struct yaml_node *document;
    if (skeleton_put(text, &reduced, &err) &&
        yaml_parse(buf_str(&reduced), &(struct yaml_options){0}, mem, &document, &err))
        assert(yaml_get(document, S("route")) && yaml_get(document, S("receivers")));
    else
        assert(err.n > 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (str_find_str(str_from(data, size), S(SECRET)) != STR_NONE)
        return 0; // the report would repeat it
    struct test_report report = {.path = S("dir/test.yml")};
    struct test_file file;
    if (test_file_parse(str_from(data, size), report.path, &report.mem, &file, &report.errors))
        run(&file, &report);
    else
        assert(report.errors.count > 0);
    reduce(str_from(data, size), &report.mem);
    test_report_done(&report);
    return 0;
}
