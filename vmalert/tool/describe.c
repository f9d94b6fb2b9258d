// SPDX-License-Identifier: Apache-2.0
#include "vmalert/tool/describe.h"

#include "base/core/version.h"
#include "base/flags/flags_extra.h"
#include "vmalert/tool/compare.h"
#include "vmalert/tool/lint_options.h"

static const struct flag GLOBAL_FLAGS[] = {
    {.name = "help", .type = FLAG_BOOL, .help = "Describe the commands"},
    {.name = "version", .type = FLAG_BOOL, .help = "Print the tool's version"},
};

static const struct flags_arg LINT_ARGS[] = {{.name = "files", .is_repeated = true}};
static const struct flags_arg COMPARE_ARGS[] = {{.name = "url", .is_required = true},
                                                {.name = "url", .is_required = true}};
static const struct flags_arg HELP_ARGS[] = {{.name = "command"}};

static const struct flags_man MAN = {
    .files =
        {
            {"/etc/vmalert/*.yml", "The rules of the service vmalert. The tool reads only the "
                                   "files that you name, and has no configuration of its own."},
        },
    .examples =
        {
            {"vmalert-tool lint /etc/vmalert/*.yml", "Find rules that cannot work:"},
            {"vmalert-tool lint -datasource.url=http://localhost:8428 rules.yml",
             "Also check the rules against your data:"},
            {"vmalert-tool unittest --files=rules_test.yml", "Run the tests of your rules:"},
            {"vmalert-tool compare http://localhost:8880 http://localhost:8980",
             "Compare the alerts of two running servers:"},
        },
    .see_also = "vmalert(1), alertmanager(1), amtool(1)",
};

// Writes a command's help text without its first paragraph, which is the usage line.
static void put_about(struct buf *out, const struct flags *command)
{
    const char *usage_end = strstr(command->about, "\n\n");
    buf_put(out, str_c(usage_end ? usage_end + 2 : command->about));
}

static const char *lint_about(const struct flags *of_lint, struct arena *mem)
{
    struct buf text = {.mem = mem};
    put_about(&text, of_lint);
    buf_put(&text, S("\n\nThe checks are"));
    for (enum lint_check check = 0; check < LINT_CHECK_COUNT; check++)
        buf_printf(&text, " %.*s%c", STR(lint_check_name(check)),
                   check + 1 < LINT_CHECK_COUNT ? ',' : '.');
    return arena_c(mem, buf_str(&text));
}

static const char *compare_about(const struct flags *of_compare, struct arena *mem)
{
    struct buf text = {.mem = mem};
    put_about(&text, of_compare);
    return arena_c(mem, buf_str(&text));
}

bool describe_tool(const struct flags *of_unittest, str arg, struct buf *out)
{
    defer(arena_done) struct arena mem = {0};
    struct compare_options unused = {0};
    const struct flags of_compare = compare_flags(&unused, &mem);
    const struct flags *of_lint = lint_flags_for_help(&mem);
    const struct flags_command commands[] = {
        {.name = "unittest",
         .help = "Tests rules against series that a test file defines.",
         .items = of_unittest->items,
         .count = of_unittest->count},
        {.name = "lint",
         .help = lint_about(of_lint, &mem),
         .items = of_lint->items,
         .count = of_lint->count,
         .args = LINT_ARGS,
         .arg_count = ARRAY_LEN(LINT_ARGS)},
        {.name = "compare",
         .help = compare_about(&of_compare, &mem),
         .items = of_compare.items,
         .count = of_compare.count,
         .args = COMPARE_ARGS,
         .arg_count = ARRAY_LEN(COMPARE_ARGS)},
        {.name = "help",
         .help = "Describes the commands, or the flags of one command.",
         .args = HELP_ARGS,
         .arg_count = ARRAY_LEN(HELP_ARGS)},
    };
    const struct flags tool = {
        .style = FLAGS_GO,
        .program = "vmalert-tool",
        .about = "Tests and checks for vmalert's rules. The flags of a command follow its name, "
                 "and begin with one dash or two.",
        .items = GLOBAL_FLAGS,
        .count = ARRAY_LEN(GLOBAL_FLAGS),
        .commands = commands,
        .command_count = ARRAY_LEN(commands),
        .man = &MAN,
    };
    return flags_put_info_go(&tool, arg, TOCSIN_VERSION, out);
}
