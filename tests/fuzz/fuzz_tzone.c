// SPDX-License-Identifier: Apache-2.0
// Any bytes as a time zone file. A zone that is accepted has an offset for every time.
#include "base/text/go/tzone.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t n)
{
    static const int64_t TIMES[] = {
        -62135596800, -1, 0, 1767571200, 1783000000, 4118000000, 253402300799,
    };
    defer(arena_done) struct arena mem = {0};
    struct err err = ERR_INIT;
    const struct tzone *zone = tzone_parse(S("zone"), str_from(bytes, n), &mem, &err);
    assert(zone || err.code == ERR_SYNTAX);
    for (size_t i = 0; zone && i < ARRAY_LEN(TIMES); i++)
        arena_str(&mem, tzone_at(zone, TIMES[i]).abbreviation);
    return 0;
}
