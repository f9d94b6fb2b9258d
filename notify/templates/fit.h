// SPDX-License-Identifier: Apache-2.0
// fit.h: the main text of a message for a service that takes only so much.
//
// Too long a text is rendered again for fewer alerts: whole ones are left out at its end, those
// that the destination knows first, and their number is said. So markup stays whole, and nobody
// reads half an alert. Only where a single one is too long the text itself is cut. Costs about as
// much as rendering the whole text twice.
#pragma once
#include "notify/templates/texts.h"

struct fit {
    size_t max;                  // of what the service counts:
    size_t (*size_of)(str text); // characters, bytes
    // As truncate.h has it, with a mark at the end.
    str (*cut)(str text, size_t max, bool *ret_is_cut, struct arena *mem);
    bool is_html;      // rendered with that engine
    bool may_be_empty; // something else in the message tells the news
};

// text_main for such a service; a text that renders empty is replaced, too, unless it may.
str text_main_fit(const struct texts *t, const char *field, str text, const struct fit *fit);
