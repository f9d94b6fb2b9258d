// SPDX-License-Identifier: Apache-2.0
// rule_flag.h: the items of -rule, which are file patterns or URLs, and how messages show them.
#pragma once
#include "base/flags/flags.h"

// Appends the item without its secrets (shown_url.h).
void buf_put_rule_url(struct buf *b, str source);
// If several items differ only in their secrets, appends "#2" for the second of them, and so on.
void buf_put_rule_url_number(struct buf *b, const struct flag_strs *rule, str source);
