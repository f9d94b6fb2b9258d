// SPDX-License-Identifier: Apache-2.0
// notify_data.h: the notification data of a message, as templates and JSON bodies show it.
#pragma once
#include "notify/notify.h"
#include "notify/templates/tpldata.h"

// Builds the data from the first `alert_count` alerts of the message. It is allocated in the
// message's arena, and borrows from the message. Its link for acknowledging covers all alerts of
// the message.
struct tpldata *notify_data(const struct integration *integration, const struct notify_message *m,
                            size_t alert_count);

// Like tpldata_summarize, but also by the alerts that the message leaves out.
void notify_data_summarize(struct tpldata *d, const struct notify_message *m);

// Returns what notify_data allocates for an alert with `label_count` labels and annotations.
size_t notify_data_alert_bytes(size_t label_count);
size_t notify_mean_label_count(const struct notify_message *m); // counts annotations too; rounds up

// A text that renders longer than this needs room in the memory budget.
#define NOTIFY_TEXT_SMALL_BYTES ((size_t)128 << 10)

// Renders one templated field. The result is in m->mem, or is `text` if that has no template.
// Errors: those of the template; ERR_LIMIT (a template limit, or the memory budget).
bool notify_render(const struct integration *integration, const struct notify_message *m,
                   const struct tpldata *data, str text, str *ret, struct err *err);
// Like notify_render, with the HTML engine.
bool notify_render_html(const struct integration *integration, const struct notify_message *m,
                        const struct tpldata *data, str text, str *ret, struct err *err);
// Returns whether a field renders longer than NOTIFY_TEXT_SMALL_BYTES, and renders no more than
// that.
bool notify_text_is_long(const struct integration *integration, const struct notify_message *m,
                         const struct tpldata *data, str text, bool is_html);
