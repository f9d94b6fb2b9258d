// SPDX-License-Identifier: Apache-2.0
// flags_internal.h: declarations shared by the two parsers, the value conversions and the help.
#pragma once
#include "base/flags/flags.h"

// The switches that only print information about the program.
#define FLAGS_HELP_SWITCHES                                                                        \
    "help help-long help-man completion-script-bash completion-script-zsh completion-script-fish"

static inline bool flag_is_switch(const struct flag *flag)
{
    return flag->type == FLAG_BOOL || flag->type == FLAG_BOOLS;
}

static inline bool flag_is_list(const struct flag *flag)
{
    return flag->type == FLAG_STRS || flag->type == FLAG_BOOLS || flag->type == FLAG_INTS ||
           flag->type == FLAG_DURS || flag->type == FLAG_SIZES;
}

// Returns the command that was chosen at this depth, from 1. The program itself is at depth 0.
static inline struct flags_command flags_level(const struct flags *f,
                                               const struct flags_chosen *chosen, size_t depth)
{
    if (depth > 0)
        return *chosen->path[depth - 1];
    return (struct flags_command){.name = f->program,
                                  .help = f->about,
                                  .items = f->items,
                                  .count = f->count,
                                  .commands = f->commands,
                                  .command_count = f->command_count};
}

// Empties a list and clears is_set, so that a second parse does not accumulate values.
void flag_reset(const struct flag *flag);
// Parses a value and stores it in the flag. The error texts depend on the style.
bool flag_set(enum flags_style style, const struct flag *flag, str value, struct arena *mem,
              struct err *err);
// Applies the default of a flag that was not given. For a list of numbers it only sets
// item_default.
bool flag_set_default(const struct flags *f, const struct flag *flag, struct arena *mem,
                      struct err *err);

bool flags_parse_kingpin(const struct flags *f, int argc, char *const *argv, struct arena *mem,
                         struct flags_chosen *ret_chosen, struct flag_strs *ret_args,
                         struct err *err);
bool flags_parse_go(const struct flags *f, int argc, char *const *argv, struct arena *mem,
                    struct flag_strs *ret_args, struct err *err);

// Writes "-h, --help", "    --[no-]switch" or "--name=VALUE ...".
void flag_put_usage(struct buf *out, const struct flag *flag, bool have_short);
void flag_put_command_usage(struct buf *out, const struct flags_command *c); // " [<flags>] <arg>"
void flag_put_go_usage(struct buf *out, const struct flag *flag);            // "-name string"
void flag_put_go_help(struct buf *out, const struct flag *flag); // with its type and default

void flag_strs_add(struct flag_strs *list, str item, struct arena *mem);
// Returns `items`, or a larger copy of it, with room for one item after the first `count`.
void *flag_list_grown(void *items, size_t count, size_t item_bytes, struct arena *mem);
struct flag_strs flag_split_items(str value, struct arena *mem); // an array flag's value

// Cuts an unknown flag after its name. As one argument, "-token abc" would show the value.
str flag_shown_name(str text, struct arena *mem);
