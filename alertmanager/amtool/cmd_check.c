// SPDX-License-Identifier: Apache-2.0
// amtool check-config: loads configurations as the server would, and test-renders their templated
// fields. The server itself accepts a field whose template fails: it then sends notifications
// without that text, or cannot send them if the field is the destination.
//
// A deployment may check the configuration before it installs the template files. While a pattern
// matches no file, an undefined template is therefore only a warning.
#include "alertmanager/amtool/load.h"
#include "alertmanager/config/client_files.h"
#include "alertmanager/config/field_check.h"
#include "alertmanager/config/overlay.h"
#include "alertmanager/config/warnings/warnings.h"
#include "base/env/env.h"
#include "base/env/files.h"
#include "base/service/zones.h"
#include "notify/templates/tplfuncs.h"

struct check {
    struct amtool *amtool;
    const struct templates *builtin;
    const struct tplfuncs_context *clock;
    str path;
    struct buf empty_patterns; // its template patterns that match no file, as a quoted list
    size_t problems;           // problems in the current file
    size_t failed;             // the number of files that failed
    size_t warnings;           // in all files
    struct warning_options warning_options;
};

static void on_field_problem(void *owner, const struct field_problem *p)
{
    struct check *c = owner;
    struct buf *out = &c->amtool->out;
    bool fails = p->verdict == TEXT_FAILS;
    buf_printf(out, "  %s: %.*s:%u:%u: %.*s: %.*s", fails ? "FAILED" : "WARNING", STR(p->file),
               p->line, p->column, STR(p->field), STR(p->error));
    if (p->verdict == TEXT_LACKS_TEMPLATE)
        buf_printf(out, "; no file matches %.*s", STR(buf_str(&c->empty_patterns)));
    if (p->receiver.n)
        buf_printf(out, " (receiver \"%.*s\")", STR(p->receiver));
    buf_put_c(out, '\n');
    c->problems += fails;
    c->warnings += !fails;
}

static bool on_file_failure(void *owner, const struct err *err)
{
    struct check *c = owner;
    buf_printf(&c->amtool->out, "  FAILED: %.*s\n", STR(err_str(err)));
    c->problems++;
    return true;
}

static void put_empty_patterns(struct env *env, const struct str_list *patterns, struct buf *out)
{
    defer(arena_done) struct arena mem = {0};
    for (size_t i = 0; i < patterns->count; i++) {
        str *paths;
        size_t count;
        if (env_glob(env, patterns->items[i], &mem, &paths, &count, NULL) && count == 0)
            buf_printf(out, "%s\"%.*s\"", out->n ? ", " : "", STR(patterns->items[i]));
    }
}

// Prints the problems that it finds, and counts the failures in c->problems.
static void check_templates(struct check *c, const struct str_list *patterns,
                            const struct config_sources *sources)
{
    struct templates sets;
    c->problems = 0;
    templates_load_most(&sets, c->builtin, c->amtool->env, patterns, on_file_failure, c);
    put_empty_patterns(c->amtool->env, patterns, &c->empty_patterns);
    struct text_checker texts = {.clock = c->clock,
                                 .are_templates_missing = c->problems > 0,
                                 .may_templates_follow = c->empty_patterns.n > 0};
    field_check(sources, &sets, &texts, on_field_problem, c);
    buf_done(&c->empty_patterns);
    text_checker_done(&texts);
    templates_done(&sets);
}

static void check_rejected(struct check *c, str text, const struct err *why)
{
    defer(arena_done) struct arena mem = {0};
    struct config_options options = load_options(c->amtool);
    struct config_sources sources;
    config_sources_read(text, c->path, &options, &mem, &sources, NULL);
    struct str_list patterns = config_sources_patterns(&sources, "templates", &mem);
    buf_printf(&c->amtool->out, "  FAILED: %.*s\n", STR(err_str(why)));
    check_templates(c, &patterns, &sources);
    c->failed++;
}

static void put_warnings(struct check *c, const struct config *config)
{
    defer(config_findings_done) struct config_findings found = {0};
    config_warnings(config, &c->warning_options, &found);
    load_put_findings(c->amtool, &found);
    c->warnings += config_findings_count(&found, DIAGNOSTIC_WARNING);
}

static bool check_overlay(struct check *c, struct overlay *o)
{
    bool is_valid = config_findings_count(&o->problems, DIAGNOSTIC_ERROR) == 0;
    buf_printf(&c->amtool->out, "Checking '%.*s'  %s\n", STR(o->path),
               is_valid ? "SUCCESS" : "FAILED");
    load_put_findings(c->amtool, &o->notes);
    c->warnings += config_findings_count(&o->problems, DIAGNOSTIC_WARNING);
    return is_valid;
}

// Whether a server with --config.strict-files would start. What it would only report is a warning.
static bool check_client_files(struct check *c, struct config *config, struct err *err)
{
    if (config->sources.unlisted.count > 0)
        return err_set(err, ERR_IO, "include: " GLOB_UNLISTED_TEXT,
                       STR(config->sources.unlisted.items[0]));
    if (!config_open(config, c->amtool->env, err))
        return err_wrap(err, "a receiver cannot use a file");
    struct file_checks *files = file_checks_new(c->amtool->env);
    client_files_add(files, config, false);
    file_checks_run(files);
    bool ok = file_checks_allow_start(files, true, err);
    struct file_problem p;
    for (size_t cursor = 0; ok && file_checks_next(files, &cursor, &p); c->warnings++)
        buf_printf(&c->amtool->out, "  WARNING: %.*s cannot use a file: %.*s\n", STR(p.client),
                   STR(p.error));
    file_checks_free(files);
    return ok;
}

static void check_loaded(struct check *c, struct config *config)
{
    buf_printf(&c->amtool->out,
               "  SUCCESS\n"
               "Found:\n"
               " - global config\n"
               " - route\n"
               " - %zu inhibit rules\n"
               " - %zu receivers\n"
               " - %zu templates\n",
               config->rule_count, config->receiver_count, config->templates.count);
    struct err err = ERR_INIT;
    check_templates(c, &config->templates, &config->sources);
    if (c->amtool->check.has_strict_files && !check_client_files(c, config, &err))
        on_file_failure(c, &err);
    if (c->problems > 0)
        c->failed++;
    else if (config->templates.count > 0)
        buf_put(&c->amtool->out, S("  SUCCESS\n"));
    if (config->overlay && !check_overlay(c, config->overlay))
        c->failed++;
    put_warnings(c, config);
}

static void check_file(struct check *c)
{
    struct err err = ERR_INIT;
    defer(buf_done) struct buf text = {0};
    defer(config_findings_done) struct config_findings findings = {0};
    struct config_options load = load_options(c->amtool);
    load.is_strict = true;
    load.findings = &findings;
    buf_printf(&c->amtool->out, "Checking '%.*s'", STR(c->path));
    struct config *config = config_load_file(c->path, &load, &text, &err);
    if (config) {
        load_overlay(c->amtool, config, &load);
        check_loaded(c, config);
    } else {
        check_rejected(c, buf_str(&text), &err);
    }
    buf_put_c(&c->amtool->out, '\n');
    load_put_findings(c->amtool, &findings);
    amtool_flush(c->amtool);
    config_unref(config);
}

static void check_files(struct amtool *t, struct check *c, const struct flag_strs *files)
{
    struct templates builtin;
    struct zones zones = {.env = t->env};
    struct tplfuncs_context clock = {
        .now = env_now(t->env),
        .local = zones_find_local(&zones, t->world->tz),
        .find_zone = zones_find,
        .owner = &zones,
    };
    templates_init_builtin(&builtin);
    builtin.are_readable = t->features.readable_messages;
    c->builtin = &builtin;
    c->clock = &clock;
    for (size_t i = 0; i < files->count; i++) {
        c->path = files->items[i];
        check_file(c);
    }
    templates_done(&builtin);
    zones_done(&zones);
}

bool cmd_check_config(struct amtool *t, struct err *err)
{
    str standard_input = S("/dev/stdin");
    struct flag_strs files = t->args;
    struct check c = {.amtool = t, .warning_options.env = t->env};
    for (size_t i = 0; i < t->check.disabled.count; i++) {
        enum warning_check check;
        struct err unknown = ERR_INIT; // A later release may have the check.
        if (warning_check_find(t->check.disabled.items[i], &check, &unknown))
            c.warning_options.is_disabled[check] = true;
        else
            buf_printf(&t->notes, "--disable: ignoring the %.*s\n", STR(err_str(&unknown)));
    }
    if (files.count == 0) {
        if (t->world->is_stdin_interactive)
            return err_set(err, ERR_INVALID, "Failed to read from standard input");
        files = (struct flag_strs){&standard_input, 1};
    }
    check_files(t, &c, &files);
    if (c.failed == 0 && c.warnings > 0 && t->check.fails_on_warnings)
        return err_set(err, ERR_INVALID, "found %zu warning(s)", c.warnings);
    return c.failed == 0 || err_set(err, ERR_INVALID, "failed to validate %zu file(s)", c.failed);
}
