// SPDX-License-Identifier: Apache-2.0
// Whatever a segment's file holds, its blocks are in order and within it, and it can be added to.
#include "base/service/disk/spool_segment.h"

static void check_file(struct buf *takes)
{
    struct segment g = {.end_row = SEGMENT_NUMBER_MAX};
    struct segment_contents contents;
    struct spool_block b;
    segment_load(&g, takes, &contents);
    assert(contents.confirmed <= contents.end_row);
    g.end_row = contents.end_row;
    segment_append(&g, S("new"), 1, contents.confirmed);
    uint64_t row = 0;
    for (; segment_find(&g, row, &b); row = b.first_row + b.rows) {
        assert(b.first_row >= row && b.rows > 0);
        assert(b.bytes.p >= g.data.p && b.bytes.p + b.bytes.n <= g.data.p + g.data.n);
    }
    assert(row == g.end_row && str_eq(b.bytes, S("new")));
    segment_unload(&g);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    str input = str_from(data, size), record;
    struct buf file = {0};
    segment_parse_name(&(struct segment){0}, input);
    buf_put(&file, input);
    check_file(&file);
    frames_put_header(&file, S("spool"), 1); // and behind the checksums: each line a record
    while (input.n) {
        str_cut(input, '\n', &record, &input);
        frames_put(&file, record);
    }
    check_file(&file);
    return 0;
}
