// SPDX-License-Identifier: Apache-2.0
// caller.h: who has sent a request, and what the roles of --web.access-file allow that caller.
//
// Without that flag every check passes, and a client may name any author. The functions whose
// names begin with caller_require respond with 403 if they return false.
// Thread: core.
#pragma once
#include "alertmanager/api/web.h"
#include "alertmanager/config/access/access.h"
#include "base/text/json/json_writer.h"

void caller_identify(struct web_request *r); // sets r->caller

// Returns the name to record as the user of a change. With roles, that is the verified name.
// Without roles, --web.user-header is believed. May be empty.
str caller_name(const struct web_request *r);
// Returns the author of a silence or an acknowledgement, for which the client has `claimed` a name.
str caller_author(const struct web_request *r, str claimed);

bool caller_require_role(struct web_request *r, enum access_role role);
// These two apply a team's limit: to the stored silence with this ID, and to an edit or creation.
bool caller_require_own_silence(struct web_request *r, str id);
bool caller_require_own_edit(struct web_request *r, const struct silence_input *in);

// Writes the members "user" and "access", from which the web UI knows what to offer.
void caller_put_json(const struct web_request *r, struct json_writer *w);
