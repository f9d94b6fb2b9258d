// SPDX-License-Identifier: Apache-2.0
// pushover.h: sends a message as the query parameters of a POST without a body (pushover.net/api).
//
// Pushover allows each sending address two requests at a time, so all integrations with the same
// proxy and TLS settings share one queue. If two requests hang, a further one starts after 5 s.
#pragma once
#include "notify/integrations/common/integrations.h"

#define PUSHOVER_URL "https://api.pushover.net/1/messages.json"

// upstream: config.PushoverConfig. Each of user_key and token is given as a value or as a file.
struct pushover_conf {
    struct integration_conf base;
    str user_key, user_key_file; // templated; the file is read at each attempt
    str token, token_file;       // templated; the file is read at each attempt
    str title, message, url, url_title, sound, priority; // templated
    str device;                // templated; empty: all of the user's devices
    dur_ns retry, expire, ttl; // sent as whole seconds
    bool html;                 // the message is an HTML template
    bool monospace;
};

extern const struct integration_ops PUSHOVER_OPS;
