// SPDX-License-Identifier: Apache-2.0
// alert_tools.h: short forms of states/alert.h for tests.
#pragma once
#include "alertmanager/states/alert.h"

static inline struct alert *alert_new(struct label_store *store, const struct alert_draft *d,
                                      time_ns updated_at)
{
    return alert_new_after(NULL, alert_draft_labels(store, d), d, updated_at);
}

static inline int alert_labels_cmp(const struct labels *a, const struct labels *b)
{
    struct alert_rank x = alert_rank(a), y = alert_rank(b);
    return alert_rank_cmp(&x, &y);
}
