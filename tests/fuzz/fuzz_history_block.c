// SPDX-License-Identifier: Apache-2.0
// The columns of a block from a damaged history: whatever is accepted survives a split and
// encoding.
#include "alertmanager/history/history_block.h"
#include "base/text/codec/pb.h"

static const struct history_block EMPTY = {.first = {INT64_MIN, INT64_MIN, 0},
                                           .limit = {INT64_MAX, INT64_MAX, HISTORY_KIND_END}};

static size_t count_after_round_trip(const struct history_block *b)
{
    defer(history_block_done) struct history_block again = {.first = b->first, .limit = b->limit};
    for (enum history_column column = 0; column < COLUMN_COUNT; column++) {
        struct buf bytes = {.mem = &again.mem};
        history_block_encode(b, column, &bytes);
        if (!history_block_decode(&again, column, buf_str(&bytes)))
            abort();
    }
    for (size_t i = 0; i < b->rows.count; i++) {
        const struct history_row *row = &b->rows.items[i];
        const struct history_row *copy = history_block_find(&again, row->at);
        if (!copy || copy->other_time != row->other_time || copy->seq != row->seq ||
            !str_eq(copy->labels, row->labels) || !str_eq(copy->details, row->details))
            abort();
    }
    return again.rows.count;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t n)
{
    defer(history_block_done) struct history_block b = EMPTY, upper = {0};
    str input = str_from(bytes, n), text;
    for (enum history_column column = 0; column < COLUMN_COUNT; column++) {
        if (pb_take_record(&input, SIZE_MAX, &text, NULL) != PB_RECORD ||
            !history_block_decode(&b, column, text))
            return 0;
    }
    size_t count = b.rows.count;
    if (count >= 2)
        history_block_split(&b, &upper);
    if (count_after_round_trip(&b) + count_after_round_trip(&upper) != count)
        abort();
    return 0;
}
