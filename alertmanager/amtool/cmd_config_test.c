// SPDX-License-Identifier: Apache-2.0
// amtool config test: runs files of tests against a configuration.
#include "alertmanager/amtool/load.h"
#include "alertmanager/amtool/output.h"
#include "alertmanager/amtool/routing/test_run.h"
#include "alertmanager/config/readable.h"
#include "base/env/files.h"

struct tester {
    struct amtool *t;
    struct templates builtin;
    // The configuration of the previous file is kept, since most files test the same one.
    struct config *config;
    struct templates templates;
};

static void unload(struct tester *x)
{
    templates_done(&x->templates);
    config_unref(take(&x->config));
}

static bool load(struct tester *x, str path, struct err *err)
{
    if (path.n == 0)
        return err_set(err, ERR_INVALID, "name the configuration in config_file or --config.file");
    if (x->config && str_eq(x->config->path, path))
        return true;
    unload(x);
    x->config = load_config_file(x->t, path, err);
    if (x->config &&
        templates_load(&x->templates, &x->builtin, x->t->env, &x->config->templates, err)) {
        readable_apply(x->config, &x->templates);
        return true;
    }
    unload(x);
    return err_wrap(err, "cannot load %.*s", STR(path));
}

static bool run_file(struct tester *x, struct test_report *report)
{
    struct amtool *t = x->t;
    struct buf text = {.mem = &report->mem};
    struct err err = ERR_INIT;
    struct test_file file;
    if (!env_file_read_yaml(t->env, report->path, TEST_FILE_BYTES_MAX, &text, &err))
        return test_file_error(&report->errors, report->path, 0, err_str(&err));
    if (!test_file_parse(buf_str(&text), report->path, &report->mem, &file, &report->errors))
        return false;
    if (!load(x, t->routes.config_file.n ? t->routes.config_file : file.config_file, &err))
        return test_file_error(&report->errors, report->path, 0, err_str(&err));
    const struct test_run_options options = {.env = t->env,
                                             .config = x->config,
                                             .templates = &x->templates,
                                             .names = config_name_mode(amtool_matcher_mode(t))};
    test_run_file(&file, &options, report);
    return test_report_has_passed(report);
}

bool cmd_config_test(struct amtool *t, UNUSED struct err *err)
{
    struct tester x = {.t = t};
    struct json_writer w = {.out = &t->out, .escape = JSON_ESCAPE_GO};
    bool is_json = output_of(t).kind == OUTPUT_JSON, has_passed = true;
    templates_init_builtin(&x.builtin);
    x.builtin.are_readable = t->features.readable_messages;
    if (is_json) {
        t->style = STYLE_TEXT;
        json_array_begin(&w);
    }
    for (size_t i = 0; i < t->args.count; i++) {
        defer(test_report_done) struct test_report report = {.path = t->args.items[i]};
        has_passed &= run_file(&x, &report);
        if (is_json)
            test_report_put_json(&report, &w);
        else
            test_report_put(&report, &t->out);
        amtool_flush(t);
    }
    if (is_json) {
        json_array_end(&w);
        buf_put_c(&t->out, '\n');
    }
    unload(&x);
    templates_done(&x.builtin);
    return has_passed; // the report has the reasons
}
