// SPDX-License-Identifier: Apache-2.0
// rule_flag.h: the items of -rule, which are file patterns or URLs, and how messages show them.
#pragma once
#include "base/flags/flags.h"

bool rule_url_is_one(str source); // it begins with "http://" or "https://"

// Appends the item without its secrets (shown_url.h).
void buf_put_rule_url(struct buf *b, str source);
// Appends "#2" for the second of the items that differ only in their secrets, and so on.
void buf_put_rule_url_number(struct buf *b, const struct flag_strs *rule, str source);
