// SPDX-License-Identifier: Apache-2.0
// teams.h: what both ways into Microsoft Teams have in common: how much a message may hold, and
// answers with a good status that say otherwise.
//
// A message has at most about 28 KB, markup included:
// https://learn.microsoft.com/en-us/connectors/teams/#known-issues-and-limitations-with-actions.
// A connector answers 200 for a message that Teams did not take, and says so in the body:
// https://learn.microsoft.com/en-us/microsoftteams/platform/webhooks-and-connectors/how-to/connectors-using.
#pragma once
#include "base/text/yaml/yaml_types.h"
#include "notify/integrations/common/attempt.h"

struct teams_message {
    str webhook_url, webhook_url_file; // one of them
    str title, summary;                // rendered, with teams_heading
    str text;                          // templated
    // Puts the whole message into a->body, with `text` in it.
    void (*put)(struct notify_attempt *a, const struct teams_message *m, str text);
};

// A title that leaves room for a text.
str teams_heading(struct notify_attempt *a, const char *field, str text);
// Cuts the text to fit and sends the message; *m is copied.
void teams_post(struct notify_attempt *a, const struct teams_message *m);
