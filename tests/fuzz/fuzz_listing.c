// SPDX-License-Identifier: Apache-2.0
// A notifier's list of alerts is parsed the same way wherever it is cut into pieces.
#include "vmalert/notifiers/notifier_listing.h"

static bool parse(struct listing *l, str text, size_t piece_bytes)
{
    struct err err = ERR_INIT;
    bool ok = true;
    for (size_t at = 0; ok && at < text.n; at += piece_bytes)
        ok = listing_parse_piece(l, str_slice(text, at, MIN(at + piece_bytes, text.n)), &err);
    assert(ok == (err.code == ERR_NONE));
    return ok;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    defer(listing_done) struct listing whole = {.seed = 1};
    defer(listing_done) struct listing cut = {.seed = 1};
    bool ok = parse(&whole, str_from(data, size), size);
    assert(ok == parse(&cut, str_from(data, size), 1 + size % 7));
    assert(whole.state == cut.state && whole.alerts.count == cut.alerts.count);
    map_each (const struct listed_alert, a, &whole.alerts) {
        const struct listed_alert *same = listing_find(&cut, a->key);
        assert(same && same->start == a->start && same->end == a->end);
    }
    return 0;
}
