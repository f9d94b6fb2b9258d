// SPDX-License-Identifier: Apache-2.0
// teams.h: what both Microsoft Teams integrations share: the size limit of a message, and 2xx
// responses that report a failure.
//
// A message has at most about 28 KB, markup included:
// https://learn.microsoft.com/en-us/connectors/teams/#known-issues-and-limitations-with-actions.
// A connector responds 200 even if Teams did not accept the message, and says so in the body:
// https://learn.microsoft.com/en-us/microsoftteams/platform/webhooks-and-connectors/how-to/connectors-using.
#pragma once
#include "notify/integrations/common/attempt.h"

struct teams_message {
    str webhook_url, webhook_url_file; // exactly one is set
    str title, summary;                // rendered, with teams_heading
    str text;                          // templated
    // Writes the whole message, including `text`, to a->body.
    void (*put)(struct notify_attempt *a, const struct teams_message *m, str text);
};

// Renders a title, and cuts it so that it leaves room for the text.
str teams_heading(struct notify_attempt *a, const char *field, str text);
// Cuts the text to fit and sends the message.
void teams_post(struct notify_attempt *a, const struct teams_message *m);
