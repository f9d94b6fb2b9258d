// SPDX-License-Identifier: Apache-2.0
// The table of amtool ack query.
#include "alertmanager/amtool/cells.h"
#include "alertmanager/amtool/names.h"

static void put_row(struct buf *text, const struct output *o, const json *v, const str *name)
{
    cell_put(text, o, member_text(v, "id"));
    if (name)
        cell_put(text, o, *name);
    else
        cell_put_labels(text, o, member(v, "labels"));
    if (o->kind == OUTPUT_EXTENDED) {
        cell_put_time(text, o, v, "startsAt");
        cell_put_time(text, o, v, "createdAt");
    }
    cell_put_time(text, o, v, "endsAt");
    cell_put(text, o, member_text(v, "createdBy"));
    if (o->kind == OUTPUT_EXTENDED)
        cell_put(text, o, member_text(v, "user"));
    cell_put_data(text, o, member_text(v, "comment"));
    buf_put_c(text, '\n');
}

void output_acks(struct buf *out, struct output o, struct json_list *acks)
{
    json_list_sort_by_time(acks, "endsAt");
    if (o.kind == OUTPUT_JSON) {
        cells_put_json_list(out, acks);
        return;
    }
    defer(buf_done) struct buf text = {0};
    o.escapes_controls = true;
    buf_put(&text,
            o.kind == OUTPUT_EXTENDED
                ? S("ID\tAlert\tFiring Since\tCreated At\tEnds At\tCreated By\tUser\tComment\n")
                : S("ID\tAlert\tEnds At\tCreated By\tComment\n"));
    defer(arena_done) struct arena mem = {0};
    const str *names = o.has_names ? names_of(acks, &mem) : NULL;
    for (size_t i = 0; i < acks->count; i++)
        put_row(&text, &o, acks->items[i], names ? &names[i] : NULL);
    cells_put_table(out, &o, buf_str(&text));
}
