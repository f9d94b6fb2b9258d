// SPDX-License-Identifier: Apache-2.0
// json_members.h: the values that notifications, the API and amtool all write as JSON.
#pragma once
#include "base/model/labels.h"
#include "base/text/json/json_writer.h"
#include "base/text/yaml/yaml_bind.h"

// Like json_member_str, for a key that is data.
static inline void json_put_pair(struct json_writer *w, str key, str value)
{
    json_put_key(w, key);
    json_put_str(w, value);
}

static inline void json_put_str_map(struct json_writer *w, const struct yaml_str_map *map)
{
    json_object_begin(w);
    for (size_t i = 0; i < map->count; i++)
        json_put_pair(w, map->items[i].key, map->items[i].value);
    json_object_end(w);
}

static inline void json_put_strs(struct json_writer *w, const str *items, size_t count)
{
    json_array_begin(w);
    for (size_t i = 0; i < count; i++)
        json_put_str(w, items[i]);
    json_array_end(w);
}

static inline void json_member_strs(struct json_writer *w, const char *key, const str *items,
                                    size_t count)
{
    json_put_key(w, str_c(key));
    json_put_strs(w, items, count);
}

static inline void json_member_labels(struct json_writer *w, const char *key,
                                      const struct labels *l)
{
    json_put_key(w, str_c(key));
    json_put_labels(w, l);
}

// Writes `true`, or omits the member.
static inline void json_member_flag(struct json_writer *w, const char *key, bool is_so)
{
    if (is_so)
        json_member_bool(w, key, true);
}
