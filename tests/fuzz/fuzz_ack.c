// SPDX-License-Identifier: Apache-2.0
// An acknowledgement from the disk or a peer: whatever is accepted can be written and read again.
#include "alertmanager/states/ack.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t n)
{
    struct label_store labels;
    label_store_init(&labels, 1);
    struct ack *ack = ack_decode(str_from(bytes, n), &labels, NULL);
    if (ack) {
        defer(buf_done) struct buf record = {0};
        ack_encode(ack, &record);
        struct ack *again = ack_decode(buf_str(&record), &labels, NULL);
        if (!again || again->labels != ack->labels || again->version != ack->version ||
            !str_eq(again->comment, ack->comment))
            abort();
        ack_free(again);
        ack_free(ack);
    }
    label_store_done(&labels);
    return 0;
}
