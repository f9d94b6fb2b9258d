// SPDX-License-Identifier: Apache-2.0
// notify_data.h: the notification data of a message, as templates and JSON bodies show it.
#pragma once
#include "notify/notify.h"
#include "notify/templates/tpldata.h"

// Built from the first `alert_count` alerts of the message, in its arena; borrowed from the
// message.
struct tpldata *notify_data(const struct integration *integration, const struct notify_message *m,
                            size_t alert_count);

// What notify_data allocates for an alert with so many labels and annotations.
size_t notify_data_alert_bytes(size_t label_count);
size_t notify_mean_label_count(const struct notify_message *m); // with annotations, rounded up

// A text that renders longer than this asks the memory budget.
#define NOTIFY_TEXT_SMALL_BYTES ((size_t)128 << 10)

// Renders one configured text. Empty text: empty. The result lives in m->mem.
// Errors: the template's own text; ERR_LIMIT (of templates, or the memory budget).
bool notify_render(const struct integration *integration, const struct notify_message *m,
                   const struct tpldata *data, str text, str *ret, struct err *err);
// The same with the HTML engine.
bool notify_render_html(const struct integration *integration, const struct notify_message *m,
                        const struct tpldata *data, str text, str *ret, struct err *err);
