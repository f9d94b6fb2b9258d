// SPDX-License-Identifier: Apache-2.0
// flags_extra.h: what programs print about themselves besides --help: the long help, a manual page,
// and scripts by which a shell completes their command lines.
//
// kingpin's programs have switches for it, which scripts of upstream's programs use as well. Go's
// have none: ours take --help-man and --completion-script-* like --help, outside of the table.
#pragma once
#include "base/flags/flags.h"

struct flags_asked {
    bool help, help_long, help_man, complete, script_bash, script_zsh, script_fish, version;
};

// For a table of flags; `to` is a struct flags_asked *.
#define FLAGS_ASKED_SWITCHES(to)                                                                   \
    FLAGS_ASKED_SWITCH("help", &(to)->help, "Show help; see also --help-long and --help-man.",     \
                       .short_name = 'h'),                                                         \
        FLAGS_ASKED_HIDDEN("help-long", &(to)->help_long),                                         \
        FLAGS_ASKED_HIDDEN("help-man", &(to)->help_man),                                           \
        FLAGS_ASKED_HIDDEN("completion-bash", &(to)->complete),                                    \
        FLAGS_ASKED_HIDDEN("completion-script-bash", &(to)->script_bash),                          \
        FLAGS_ASKED_HIDDEN("completion-script-zsh", &(to)->script_zsh),                            \
        FLAGS_ASKED_HIDDEN("completion-script-fish", &(to)->script_fish)
#define FLAGS_ASKED_VERSION(to)        FLAGS_ASKED_SWITCH("version", &(to)->version, "Show the version.")
#define FLAGS_ASKED_HIDDEN(name_, to_) FLAGS_ASKED_SWITCH(name_, to_, NULL, .is_hidden = true)
#define FLAGS_ASKED_SWITCH(name_, to_, help_, ...)                                                 \
    {                                                                                              \
        .name = (name_), .type = FLAG_BOOL, .to = (to_), .help = (help_), __VA_ARGS__              \
    }

// Puts what was asked for into `out`, but for the version. False: nothing was, so the program has
// to run. The line is the one that `chosen` was made of.
bool flags_answer(const struct flags *f, const struct flags_chosen *chosen,
                  const struct flags_asked *asked, const char *version, int argc, char *const *argv,
                  struct buf *out);
// The same for one argument of a program in Go's style, --help included.
bool flags_answer_go(const struct flags *f, str arg, const char *version, struct buf *out);

void flags_help_long(const struct flags *f, struct buf *out); // with the flags of all commands
void flags_help_man(const struct flags *f, const char *version, struct buf *out); // in man(7)

// Scripts for a shell. Those of kingpin's programs ask the program, by --completion-bash.
void flags_script_bash(const struct flags *f, struct buf *out);
void flags_script_zsh(const struct flags *f, struct buf *out);
void flags_script_fish(const struct flags *f, struct buf *out);

// How the line may go on, one proposal a line: argv is the whole line, "--completion-bash" first,
// the word at the cursor last. Upstream's script leaves that out where it is empty.
void flags_complete(const struct flags *f, const struct flags_chosen *chosen, int argc,
                    char *const *argv, struct buf *out);
