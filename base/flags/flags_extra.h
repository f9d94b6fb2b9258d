// SPDX-License-Identifier: Apache-2.0
// flags_extra.h: the informational switches besides --help: long help, a man page, and shell
// completion.
//
// kingpin programs have these switches in their flag table, under the names that upstream's scripts
// use. Go's flag package has none, so the Go-style programs handle --help-man and
// --completion-script-* like --help, outside the table.
#pragma once
#include "base/flags/flags.h"

struct flags_info {
    bool help, help_long, help_man, complete, script_bash, script_zsh, script_fish, version;
};

#define FLAGS_MAN_ENTRIES_MAX 8

struct flags_man_entry {
    const char *literal; // a path, or a command line
    const char *help;
};

// What a manual page says besides the flags. Each list ends at its first unset entry.
struct flags_man {
    struct flags_man_entry files[FLAGS_MAN_ENTRIES_MAX];
    struct flags_man_entry examples[FLAGS_MAN_ENTRIES_MAX];
    const char *see_also; // other pages, such as "amtool(1), vmalert(1)"
};

// Entries for a flag table; `to` is a struct flags_info *.
#define FLAGS_INFO_SWITCHES(to)                                                                    \
    FLAGS_INFO_SWITCH("help", &(to)->help, "Show help; see also --help-long and --help-man.",      \
                      .short_name = 'h'),                                                          \
        FLAGS_INFO_HIDDEN("help-long", &(to)->help_long),                                          \
        FLAGS_INFO_HIDDEN("help-man", &(to)->help_man),                                            \
        FLAGS_INFO_HIDDEN("completion-bash", &(to)->complete),                                     \
        FLAGS_INFO_HIDDEN("completion-script-bash", &(to)->script_bash),                           \
        FLAGS_INFO_HIDDEN("completion-script-zsh", &(to)->script_zsh),                             \
        FLAGS_INFO_HIDDEN("completion-script-fish", &(to)->script_fish)
#define FLAGS_INFO_VERSION(to) FLAGS_INFO_SWITCH("version", &(to)->version, "Show the version.")
#define FLAGS_INFO_HIDDEN(name_, to_) FLAGS_INFO_SWITCH(name_, to_, NULL, .is_hidden = true)
#define FLAGS_INFO_SWITCH(name_, to_, help_, ...)                                                  \
    {.name = (name_), .type = FLAG_BOOL, .to = (to_), .help = (help_), __VA_ARGS__}

// Writes the output of the informational switch that was given, except --version. Returns false if
// there was none, so the program should run. argv is the command line that produced `chosen`.
bool flags_put_info(const struct flags *f, const struct flags_chosen *chosen,
                    const struct flags_info *asked, const char *version, int argc,
                    char *const *argv, struct buf *out);
// Like flags_put_info, for one argument of a Go-style program. It also handles --help.
bool flags_put_info_go(const struct flags *f, str arg, const char *version, struct buf *out);

void flags_help_long(const struct flags *f, struct buf *out); // with the flags of all commands
// In man(7) format. `version` is Tocsin's own, such as "0.5.0".
void flags_help_man(const struct flags *f, const char *version, struct buf *out);

// Shell completion scripts. Those of kingpin programs run the program with --completion-bash.
void flags_script_bash(const struct flags *f, struct buf *out);
void flags_script_zsh(const struct flags *f, struct buf *out);
void flags_script_fish(const struct flags *f, struct buf *out);

// Writes the possible completions, one per line. argv is the whole command line, with
// "--completion-bash" first and the word at the cursor last. Upstream's script omits that word if
// it is empty.
void flags_complete(const struct flags *f, const struct flags_chosen *chosen, int argc,
                    char *const *argv, struct buf *out);
