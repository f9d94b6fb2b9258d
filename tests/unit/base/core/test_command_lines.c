// SPDX-License-Identifier: Apache-2.0
// Runs the command lines in cases/ against two small programs, one of each style.
#define BANNED_ALLOW_IMPURE // calls.h reads files
#include "base/flags/flags_extra.h"
#include "tests/unit/base/calls.h"

static struct values {
    struct flags_info info;
    str text, choice, prefix;
    bool all, force, reads_env;
    int64_t i, size, d;
    uint64_t u;
    double f;
    struct flag_strs list, name, rest;
    struct flag_bools bools;
    struct flag_i64s ints, durs, sizes;
    bool is_set[32];
} v;

#define FLAG(member, type_, ...)                                                                   \
    {.name = #member,                                                                              \
     .type = (type_),                                                                              \
     .to = &v.member,                                                                              \
     .is_set = &v.is_set[__COUNTER__],                                                             \
     __VA_ARGS__}
#define ITEMS(array)    .items = (array), .count = ARRAY_LEN(array)
#define COMMANDS(array) .commands = (array), .command_count = ARRAY_LEN(array)

static const struct flag GO_FLAGS[] = {
    FLAG(text, FLAG_STR, .default_text = "a", .help = "The `path`'s end"),
    FLAG(choice, FLAG_ENUM, .choices = "a, b", .default_text = "a", .help = "One ` or"),
    FLAG(all, FLAG_BOOL, .default_text = "false", .help = "two ``"),
    FLAG(i, FLAG_INT, .default_text = "0"),
    FLAG(u, FLAG_UINT, .default_text = "7"),
    FLAG(d, FLAG_DUR, .default_text = "60s"),
    FLAG(durs, FLAG_DURS, .default_text = "1m"),
    FLAG(size, FLAG_BYTES, .default_text = ""),
    FLAG(sizes, FLAG_SIZES),
    FLAG(ints, FLAG_INTS, .default_text = "7"),
    FLAG(bools, FLAG_BOOLS),
    FLAG(list, FLAG_STRS),
    FLAG(f, FLAG_FLOAT, .is_hidden = true),
    {.name = "envflag.enable", .type = FLAG_BOOL, .to = &v.reads_env, .is_hidden = true},
};

static const struct flag TOP_FLAGS[] = {
    FLAGS_INFO_SWITCHES(&v.info),
    FLAGS_INFO_VERSION(&v.info),
    FLAG(all, FLAG_BOOL, .short_name = 'a', .may_have_value = true, .help = ".a\\b\n'c'"),
    FLAG(text, FLAG_STR, .short_name = 't', .default_text = "a",
         .help = "A help text that is too long for one line, and is wrapped at a space."),
    FLAG(choice, FLAG_ENUM, .choices = "a, b", .placeholder = "A-VERY-LONG-PLACEHOLDER",
         .help = "Below."),
};
static const struct flag ADD_FLAGS[] = {FLAG(u, FLAG_UINT, .is_required = true, .help = "U."),
                                        FLAG(force, FLAG_BOOL, .is_required = true, .help = "F.")};
static const struct flag SHOW_FLAGS[] = {FLAG(list, FLAG_STRS, .help = "L."),
                                         FLAG(i, FLAG_INT, .default_text = "1", .help = "I.")};
static const struct flags_arg ARGS[] = {{"name", "N.", &v.name, .is_required = true},
                                        {"rest", "R.", &v.rest, .is_repeated = true}};
static const struct flags_command OF_ITEM[] = {
    {"add", "Adds.", ITEMS(ADD_FLAGS), .args = ARGS, .arg_count = 2},
    {"show", "Shows.", ITEMS(SHOW_FLAGS), .is_default = true}};
static const struct flags_command OF_HIDDEN[] = {{.name = "leaf"}};
static const struct flags_command TOP[] = {
    {"item", "Items.", COMMANDS(OF_ITEM)},
    {.name = "bare", .help = "Bare."},
    {.name = "hidden", COMMANDS(OF_HIDDEN), .is_hidden = true}};

static const char *env_find(UNUSED void *owner, const char *name)
{
    return !strcmp(name, "u")      ? "%{N}"
           : !strcmp(name, "N")    ? "3"
           : !strcmp(name, "LOOP") ? "%{LOOP}"
                                   : NULL;
}

static bool file_read(UNUSED void *owner, str path, UNUSED struct arena *mem, str *ret,
                      struct err *err)
{
    *ret = S("# comment\n\n -t \nb");
    return str_eq(path, S("args")) || err_set(err, ERR_NOT_FOUND, "no such file");
}

static int split(const struct call *c, char **argv)
{
    int argc = 1;
    v = (struct values){0};
    for (str rest = c->args[0], word; rest.n;) {
        str_cut(rest, ' ', &word, &rest);
        argv[argc++] = arena_c(c->mem, str_eq(word, S("''")) ? S("") : word);
    }
    return argc;
}

static void put_given(struct buf *out, const struct flag *items, size_t count)
{
    for (const struct flag *flag = items; count--; flag++) {
        if (!flag->is_set || !*flag->is_set)
            continue;
        buf_printf(out, " %s=", flag->name);
        flag_value_text(flag, out);
    }
}

static void call_go(const struct call *c)
{
    const struct flags f = {FLAGS_GO, "go", "About.", ITEMS(GO_FLAGS), .env_find = env_find};
    char *argv[16] = {0};
    struct flag_strs rest;
    if (flags_put_info_go(&f, c->args[0], "1.0", c->out) ||
        !flags_parse(&f, split(c, argv), argv, c->mem, &rest, c->err))
        return;
    buf_put(c->out, S("runs"));
    put_given(c->out, f.items, f.count);
    for (size_t i = 0; i < rest.count; i++)
        buf_printf(c->out, " <%.*s>", STR(rest.items[i]));
}

static void call_kingpin(const struct call *c)
{
    const struct flags f = {
        FLAGS_KINGPIN,    "kingpin",     "Version 1.0. More\ntext.\n\n  kept  as it is",
        ITEMS(TOP_FLAGS), COMMANDS(TOP), .file_read = file_read};
    char *argv[16] = {0};
    int argc = split(c, argv);
    struct flags_chosen chosen;
    if (!flags_parse_command(&f, argc, argv, c->mem, &chosen, c->err) ||
        flags_put_info(&f, &chosen, &v.info, "1.0", argc, argv, c->out))
        return;
    buf_put(c->out, S("runs"));
    put_given(c->out, f.items, f.count);
    for (size_t i = 0; i < chosen.depth; i++) {
        buf_printf(c->out, " %s", chosen.path[i]->name);
        put_given(c->out, chosen.path[i]->items, chosen.path[i]->count);
    }
    for (size_t i = 0; i < v.rest.count; i++)
        buf_printf(c->out, " <%.*s>", STR(v.rest.items[i]));
}

static const struct callee CALLEES[] = {
    {"go", call_go},
    {"kingpin", call_kingpin},
    {0},
};

static void command_lines_are_parsed_and_explained(UNUSED void **state)
{
    calls_check("tests/unit/base/core/cases/command_lines.cases", CALLEES, NULL);
}

int test_command_lines(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(command_lines_are_parsed_and_explained),
    };
    return run_group("command_lines", tests);
}
