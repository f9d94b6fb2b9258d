// SPDX-License-Identifier: Apache-2.0
// webex.h: posts a message to a room
// (https://developer.webex.com/docs/api/v1/messages/create-a-message).
#pragma once
#include "base/text/yaml/yaml_types.h"
#include "notify/integrations/common/integrations.h"

// upstream: config.WebexConfig. The bot's token is the authorization of its http_config.
struct webex_conf {
    struct integration_conf base;
    struct yaml_url api_url;
    str message, room_id; // templated
};

extern const struct integration_ops WEBEX_OPS;
