// SPDX-License-Identifier: Apache-2.0
// cells.h: building blocks for the tables of output.h.
//
// A table is first written as text with a tab after each cell (table.h), and then aligned.
#pragma once
#include "alertmanager/amtool/output.h"
#include "base/text/terminal.h"

// Appends text from the server as part of a cell. With escapes_controls, the text cannot start a
// new row or column.
void cell_put_data(struct buf *text, const struct output *o, str data);

// These append a whole cell, including its tab.
void cell_put(struct buf *text, const struct output *o, str cell);
void cell_put_time(struct buf *text, const struct output *o, const json *v, const char *name);
void cell_put_labels(struct buf *text, const struct output *o, const json *labels); // a="b" c="d"

// Appends the labels in the form Disk{instance="db-1"}, without escaping control codes.
void buf_put_alert_labels(struct buf *text, const json *labels);

void cell_paint(struct buf *text, const struct output *o, size_t from, enum paint with);
// Aligns and appends a table whose first line has the column titles.
void cells_put_table(struct buf *out, const struct output *o, str text);
// Like cells_put_table, but wraps lines to the terminal's width. They continue under the last
// column, or near the left edge if that column is narrow.
void cells_put_wrapped(struct buf *out, const struct output *o, str text);

void json_list_sort_by_time(struct json_list *list, const char *name); // stable

// These print one line of JSON with every member that the server sent.
void cells_put_json(struct buf *out, const json *v);
void cells_put_json_list(struct buf *out, const struct json_list *list);
