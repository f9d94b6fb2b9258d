// SPDX-License-Identifier: Apache-2.0
// jira_issue.h: the messages to Jira that are made from the notification: the search and the issue.
#pragma once
#include "base/text/json/json.h"
#include "notify/integrations/common/attempt.h"

// Both put the message into a->body. A failure is in a->err, wrapped in the part that failed.
// known_id: of an issue that is looked at as it is now, not as it was when the search last saw it
// (Jira Cloud); empty: none.
void jira_put_search(struct notify_attempt *a, str known_id);
// refused: an object with the names of fields that are left out; NULL: none.
void jira_put_issue(struct notify_attempt *a, bool is_update, const json *refused);
