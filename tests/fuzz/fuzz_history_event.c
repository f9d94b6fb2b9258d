// SPDX-License-Identifier: Apache-2.0
// A history event from a peer or a damaged row: whatever is accepted gives valid JSON.
#include "alertmanager/history/history_event.h"
#include "base/text/json/json_reader.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t n)
{
    defer(arena_done) struct arena mem = {0};
    struct buf record = {.mem = &mem}, text = {.mem = &mem};
    struct history_event e = {0}, again = {0};
    if (!history_event_decode(str_from(bytes, n), &e))
        return 0;
    history_event_encode(&e, &record);
    struct json_writer w = {.out = &text, .escape = JSON_ESCAPE_GO};
    json_object_begin(&w);
    history_event_put_json(&w, &e);
    json_object_end(&w);
    if (!history_event_decode(buf_str(&record), &again) || again.time != e.time ||
        history_signature(again.labels) != history_signature(e.labels) ||
        !json_check(buf_str(&text), NULL))
        abort();
    return 0;
}
