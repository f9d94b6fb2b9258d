// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/amtool/names.h"

#include "alertmanager/amtool/cells.h"
#include "base/model/place.h"

static struct label_view view_of(const json *object, struct arena *mem)
{
    return (struct label_view){json_labels(object, mem), json_count(object)};
}

static str separator_before(size_t index, str alertname)
{
    if (index > 0)
        return S(", ");
    return alertname.n ? S(" · ") : S("");
}

static str name_of(const struct place *p, const json *labels, struct arena *mem)
{
    struct buf text = {.mem = mem};
    str alertname = label_view_value(p->labels, S("alertname"));
    buf_put(&text, alertname);
    for (size_t i = 0; i < p->count; i++) {
        buf_put(&text, separator_before(i, alertname));
        buf_put_place_label(&text, p, p->chosen[i]);
    }
    if (text.n == 0)
        buf_put_alert_labels(&text, labels);
    return buf_str(&text);
}

str *names_of(const struct json_list *items, struct arena *mem)
{
    struct place *places = arena_array(mem, struct place, items->count);
    for (size_t i = 0; i < items->count; i++) {
        const json *annotations = member(items->items[i], "annotations");
        places[i] =
            place_of(view_of(member(items->items[i], "labels"), mem), view_of(annotations, mem));
        if (!annotations)
            place_add_details(&places[i]);
    }
    places_distinguish(places, items->count);
    str *names = arena_array(mem, str, items->count);
    for (size_t i = 0; i < items->count; i++)
        names[i] = name_of(&places[i], member(items->items[i], "labels"), mem);
    return names;
}

void buf_put_name_of_labels(struct buf *text, const json *labels)
{
    defer(arena_done) struct arena mem = {0};
    struct place p = place_of(view_of(labels, &mem), (struct label_view){0});
    place_add_details(&p);
    buf_put(text, name_of(&p, labels, &mem));
}

void buf_put_alert_name(struct buf *text, const json *labels, const json *place)
{
    size_t from = text->n, count = 0;
    str alertname = json_str(json_get(labels, S("alertname")));
    buf_put(text, place ? alertname : S(""));
    json_each (v, place) {
        if (!json_get(labels, json_key(v)))
            continue;
        buf_put(text, separator_before(count++, alertname));
        buf_put(text, json_str(v));
    }
    if (text->n == from && place)
        buf_put_name_of_labels(text, labels);
    else if (text->n == from)
        buf_put_alert_labels(text, labels);
}
