// SPDX-License-Identifier: Apache-2.0
// The report of `vmalert-tool lint` for a command line and a file.
#define BANNED_ALLOW_IMPURE // recorded.h reads files
#include "vmalert/tool/lint_run.h"

#include "tests/support/fake_env.h"
#include "tests/unit/rules/expected.h"
#include "vmalert/app.h"
#include "vmalert/tool/lint_report.h"

// The only file is d/f.yml.
static bool glob(UNUSED struct env *env, str pattern, struct arena *mem, str **ret,
                 size_t *ret_count, UNUSED struct err *err)
{
    *ret = arena_new(mem, str);
    **ret = str_eq(pattern, S("d")) ? S("d") : S("d/f.yml");
    *ret_count = str_is_one_of(pattern, "d d/f.yml d/[^.]*");
    return true;
}

static void lint(UNUSED const void *context, str input, struct arena *mem, struct buf *out)
{
    struct fake_env fake;
    fake_env_init(&fake);
    struct env_ops ops = *fake.env.ops;
    ops.glob = glob;
    fake.env.ops = &ops;
    fake_file_set(&fake, "d/f.yml", expected_lines(expected_split(&input, S(" < ")), mem));
    str program = script_take_word(&input);
    struct script_args args = script_split_args(mem, program, input);
    struct err err = ERR_INIT;
    struct buf report = {.mem = mem};
    struct lint_options opt = {.vmalert.mem = mem};
    struct vmalert *v = lint_options_parse(&opt, args.count, args.items, mem, &err)
                            ? vmalert_new_for_lint(&fake.env, &opt.vmalert, &err)
                            : NULL;
    struct lint_run *run = v ? lint_run_new(v, &opt, NULL, &err) : NULL;
    if (run)
        lint_run_finish(run, false, &report);
    expected_put(out, run ? buf_str(&report) : err_str(&err));
    lint_run_free(run);
    vmalert_free(v);
    fake_env_done(&fake);
}

static void reports_point_into_the_file(UNUSED void **state)
{
    recorded_check("tests/unit/vmalert/expected/lint.cases", lint, NULL);
}

static void quiet_alerts_share_a_line(UNUSED void **state)
{
    static const struct {
        int hours[2];
        const char *end;
    } CASES[] = {
        {{2, 2}, " in the last 2h with data."},
        {{24, 2}, " in the last 2h to 1d with data."},
        {{2, 0}, " in the last 2h with data; 1 of them had no data."},
        {{0, 0}, "; 2 of them had no data."},
    };
    for (size_t i = 0; i < ARRAY_LEN(CASES); i++) {
        defer(lint_report_done) struct lint_report report = {0};
        defer(buf_done) struct buf out = {0};
        struct lint_finding findings[2];
        for (size_t j = 0; j < 2; j++) {
            findings[j] = (struct lint_finding){.is_quiet = true,
                                                .quiet_period = DUR_HOURS(CASES[i].hours[j])};
            lint_report_add(&report, (struct lint_entry){.finding = &findings[j]});
        }
        lint_report_put_text(&report, false, &out);
        str line = buf_str(&out);
        expected_split(&line, S("\n"));
        check_str(expected_split(&line, S("2 alerts would not have fired")), str_c(CASES[i].end));
    }
}

int test_lint_run(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reports_point_into_the_file),
        cmocka_unit_test(quiet_alerts_share_a_line),
    };
    return run_group("lint_run", tests);
}
