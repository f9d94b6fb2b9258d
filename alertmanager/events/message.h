// SPDX-License-Identifier: Apache-2.0
// message.h: writes one protobuf message either as bytes or as its canonical JSON (protobuf.dev,
// "ProtoJSON Format"), so that a schema is spelt out once. Fields with their zero value are left
// out.
#pragma once
#include "base/text/json/json_writer.h"

#define MESSAGE_DEPTH_MAX 12

struct message_field {
    unsigned number;
    const char *name; // the field's name in JSON
    bool is_repeated; // its items must be written consecutively
};

#define ONE(number, name)  ((struct message_field){(number), (name), false})
#define ITEM(number, name) ((struct message_field){(number), (name), true})

struct message {
    struct buf *out;
    bool is_json;
    struct json_writer writer;
    size_t depth;
    struct message_level {
        size_t begun;  // protobuf: the offset at which the nested message begins
        unsigned open; // JSON: the field whose list or map is not closed yet; 0: none
        bool is_map;
    } levels[MESSAGE_DEPTH_MAX];
};

struct message message_start(struct buf *out, bool is_json);
void message_begin(struct message *m, struct message_field f); // begins a nested message
void message_end(struct message *m); // ends the innermost message, or the whole one

void message_put_text(struct message *m, struct message_field f, str text);
void message_put_u32(struct message *m, struct message_field f, uint32_t x);
void message_put_u64(struct message *m, struct message_field f, uint64_t x);
void message_put_bool(struct message *m, struct message_field f, bool x);
void message_put_enum(struct message *m, struct message_field f, unsigned x, const char *word);
void message_put_time(struct message *m, struct message_field f, time_ns t);
void message_put_dur(struct message *m, struct message_field f, dur_ns d); // d >= 0
void message_put_entry(struct message *m, struct message_field map, str key, str value);
