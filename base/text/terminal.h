// SPDX-License-Identifier: Apache-2.0
// terminal.h: texts for a person at a terminal: colours (ECMA-48) and a progress bar. Whether there
// is one, base/io/process/console.h knows.
#pragma once
#include "base/core/buf.h"
#include "base/core/time.h"

enum paint { PAINT_NONE, PAINT_BOLD = 1, PAINT_DIM = 2, PAINT_RED = 31, PAINT_GREEN, PAINT_YELLOW };

// Paints what the buffer holds from that byte on. A line end behind it stays plain.
void terminal_paint(struct buf *b, size_t from, enum paint paint);
// Appends a report, with the words SUCCESS, WARNING and FAILED in their colours.
void terminal_put_report(struct buf *b, str text);
// Appends a text in which only terminal_paint's codes stay control codes (base/core/controls.h).
void terminal_put_painted(struct buf *b, str text);
size_t terminal_width(str text);   // in code points, without its colours
size_t terminal_columns(str text); // of printable text: 2 for a wide character, 0 for an accent

// "[=====>              ]  25%  3m0s left", for a share of the work from 0 to 1.
void terminal_put_progress(struct buf *b, double share, dur_ns elapsed);
