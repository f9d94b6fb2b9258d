// SPDX-License-Identifier: Apache-2.0
// Checks the matchers of the overlay's silences like those of a route.
#include "alertmanager/config/overlay.h"
#include "alertmanager/config/warnings/warnings_internal.h"

void warn_of_silences(struct warner *w)
{
    const struct overlay *o = w->config->overlay;
    for (size_t i = 0; o && i < o->silences.count; i++) {
        const struct overlay_silence *s =
            container_of(o->silences.items[i], const struct overlay_silence, entry);
        struct terms terms = terms_of(s->entry.matchers, s->recurrence.node, &w->mem);
        const struct condition *c =
            condition_and(NULL, terms, &w->steps[WARNING_DOUBTFUL_MATCHER], &w->mem);
        if (condition_is_impossible(c))
            warner_add_impossible(w, WARNING_DOUBTFUL_MATCHER, c, "this silence", NULL);
        warn_of_matchers(w, WARNING_DOUBTFUL_MATCHER, terms, NULL);
    }
}
