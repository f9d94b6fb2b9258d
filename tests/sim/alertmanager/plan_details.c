// SPDX-License-Identifier: Apache-2.0
// Draws what most sites have, and what changes none of the notifications that the checker expects.
#include "tests/sim/alertmanager/plan.h"

#define DETAILS_STREAM ((uint64_t)1 << 59)

void plan_draw_details(struct plan *p)
{
    struct rand r;
    rand_seed(&r, p->seed | DETAILS_STREAM);
    p->has_changing_annotations = draw_chance(&r, 30);
    p->has_retry_after = draw_chance(&r, 30);
    p->has_invalid_file = draw_chance(&r, 30);
    bool has_chat = draw_chance(&r, 15);
    for (size_t v = 0; v < p->version_count; v++)
        p->versions[v].setup.has_chat = has_chat;
    for (size_t i = 0; i < p->silence_count; i++)
        p->silences[i].is_regex = draw_chance(&r, 30);
}
