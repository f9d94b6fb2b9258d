// SPDX-License-Identifier: Apache-2.0
// console.h: this process' standard streams, where a person looks at them. In a pipe or a file
// there are neither colours nor a bar.
#pragma once
#include <stdio.h>

#include "base/core/log.h"

// Writes text that may hold data. At a terminal its control codes are shown as text.
bool console_write(FILE *to, str text);

bool console_is_terminal(int fd);
bool console_has_colours(int fd); // a terminal that is not dumb, and NO_COLOR is not set

// A progress bar in the last line of standard error. Zeroed there is none, and all below works.
struct console {
    bool has_bar;
    mono_ns began_at;
    struct buf bar; // as it is shown
};

// From now on there is a bar, if standard error is a terminal. The sink, which is that stream's,
// then clears the line before it writes.
void console_want_bar(struct console *c, struct log_sink *sink, mono_ns now);
void console_show_progress(struct console *c, double share, mono_ns now);
void console_end_bar(struct console *c);

void console_print(struct console *c, str report); // to standard output, above the bar
