// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/amtool/cells.h"

#include "alertmanager/amtool/table.h"
#include "base/core/controls.h"

void cell_put_data(struct buf *text, const struct output *o, str data)
{
    if (o->escapes_controls)
        buf_put_without_controls(text, data, CONTROLS_ONE_LINE);
    else
        buf_put(text, data);
}

void cell_put(struct buf *text, const struct output *o, str cell)
{
    cell_put_data(text, o, cell);
    buf_put_c(text, '\t');
}

void cell_put_time(struct buf *text, const struct output *o, const json *v, const char *name)
{
    struct gotime t = model_time(member(v, name));
    buf_put_gotime(text, &t, o->date_format);
    buf_put_c(text, '\t');
}

void cell_put_labels(struct buf *text, const struct output *o, const json *labels)
{
    struct arena mem = {0};
    size_t count = 0;
    str *items = arena_array(&mem, str, json_count(labels));
    json_each (v, labels) {
        if (json_get(labels, json_key(v)) != v) // the last duplicate of a name wins
            continue;
        struct buf item = {.mem = &mem};
        buf_put(&item, json_key(v));
        buf_put(&item, S("=\""));
        buf_put(&item, json_str(v));
        buf_put_c(&item, '"');
        items[count++] = buf_str(&item);
    }
    if (count)
        qsort(items, count, sizeof(*items), str_cmp_items);
    for (size_t i = 0; i < count; i++) {
        buf_put(text, i ? S(" ") : S(""));
        cell_put_data(text, o, items[i]);
    }
    buf_put_c(text, '\t');
    arena_done(&mem);
}

void cell_paint(struct buf *text, const struct output *o, size_t from, enum paint with)
{
    terminal_paint(text, from, o->has_colours ? with : PAINT_NONE);
}

void cells_put_table(struct buf *out, const struct output *o, str text)
{
    defer(buf_done) struct buf painted = {0};
    size_t title_bytes = str_find(text, '\n');
    buf_put(&painted, str_slice(text, 0, title_bytes));
    cell_paint(&painted, o, 0, PAINT_BOLD);
    buf_put(&painted, str_skip(text, title_bytes));
    table_put(out, buf_str(&painted));
}

// ---- order -------------------------------------------------------------------------------------

struct sort_item {
    struct gotime at;
    size_t index; // breaks ties, which makes the sort stable
    const json *value;
};

static int compare_times(const void *a, const void *b)
{
    const struct sort_item *x = a, *y = b;
    int order = gotime_cmp(&x->at, &y->at);
    return order ? order : x->index < y->index ? -1 : 1;
}

void json_list_sort_by_time(struct json_list *list, const char *name)
{
    struct arena mem = {0};
    struct sort_item *items = arena_array(&mem, struct sort_item, list->count);
    for (size_t i = 0; i < list->count; i++) {
        const json *v = list->items[i];
        items[i] = (struct sort_item){model_time(member(v, name)), i, v};
    }
    if (list->count)
        qsort(items, list->count, sizeof(*items), compare_times);
    for (size_t i = 0; i < list->count; i++)
        list->items[i] = items[i].value;
    arena_done(&mem);
}

// ---- JSON --------------------------------------------------------------------------------------

// JSON_DEPTH_MAX bounds the recursion.
static void put_value(struct json_writer *w, const json *v)
{
    if (json_is_string(v)) {
        json_put_str(w, json_str(v));
    } else if (json_is_number(v)) {
        json_put_f64(w, json_number(v));
    } else if (json_is_bool(v)) {
        json_put_bool(w, json_bool(v));
    } else if (json_is_null(v)) {
        json_put_null(w);
    } else {
        bool is_object = json_is_object(v);
        (is_object ? json_object_begin : json_array_begin)(w);
        json_each (item, v) {
            if (is_object)
                json_put_key(w, json_key(item));
            put_value(w, item);
        }
        (is_object ? json_object_end : json_array_end)(w);
    }
}

void cells_put_json(struct buf *out, const json *v)
{
    put_value(&(struct json_writer){.out = out}, v);
    buf_put_c(out, '\n');
}

void cells_put_json_list(struct buf *out, const struct json_list *list)
{
    struct json_writer w = {.out = out};
    json_array_begin(&w);
    for (size_t i = 0; i < list->count; i++)
        put_value(&w, list->items[i]);
    json_array_end(&w);
    buf_put_c(out, '\n');
}
