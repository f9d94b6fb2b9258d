// SPDX-License-Identifier: Apache-2.0
// texts.h: the configured texts of one message, rendered so that a slip in a template costs that
// text and never the page.
//
//   text_detail    what stands beside the news (a footer, a colour, a link): left out
//   text_heading   what a reader sees first (a title, a subject): "[FIRING:2] HighLatency"
//   text_main      the news itself: status, labels and summary of each alert
//
// Each failure is logged and counted with the name that the field has in the configuration.
// What says where a message goes (an address, a channel, a key, a project) has nothing that could
// stand in for it: such texts are rendered with notify_render, and fail the attempt.
// A service that takes only so much: fit.h.
#pragma once
#include "notify/templates/notify_data.h"

struct texts { // borrowed; results live in message->mem
    const struct integration *integration;
    const struct notify_message *message;
    const struct tpldata *data;
};

str text_detail(const struct texts *t, const char *field, str text);
str text_heading(const struct texts *t, const char *field, str text);
str text_main(const struct texts *t, const char *field, str text);

// `text` as it is, or the plain form where it is empty: a misspelt name renders so without an
// error. may_be_empty: something else in the message tells the news.
str text_or_plain(const struct texts *t, str text, bool may_be_empty);

// What stands in, for a service that needs a text where the configured one is empty.
str text_plain_heading(const struct texts *t);
str text_plain(const struct texts *t); // a heading and a line for each alert

// ---- for those that render themselves ----------------------------------------------------------

#define TEXT_PLAIN_ALERTS_MAX 50 // how many are in the plain form; the others are counted

// Only the first alerts, without a word about others.
str text_plain_some(const struct texts *t, size_t alert_count);
// "and 3 more alerts", in a paragraph of its own; none: nothing.
void text_put_left_out(struct buf *out, size_t alert_count);

// Renders as text or HTML. False: it failed, which is logged and counted.
bool text_render(const struct texts *t, const char *field, str text, bool is_html, str *ret);
// Logs and counts one that failed elsewhere.
void text_failed(const struct texts *t, const char *field, str text, const struct err *why);
