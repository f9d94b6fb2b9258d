// SPDX-License-Identifier: Apache-2.0
// msteamsv2.h: posts an adaptive card to a Microsoft Teams workflow.
//
// A workflow may post 25 cards in five minutes as the Flow bot, and 300 as a user. Beyond that it
// still responds 202, and retries the card itself. The response does not show which limit applies,
// so requests are not slowed down.
#pragma once
#include "base/text/yaml/yaml_types.h"
#include "notify/integrations/common/integrations.h"

// upstream: msteamsv2.MSTeamsV2Config. Exactly one of webhook_url and webhook_url_file is set.
struct msteamsv2_conf {
    struct integration_conf base;
    struct yaml_url webhook_url; // a secret
    str webhook_url_file;        // read at each attempt
    str title, text;             // templated
};

extern const struct integration_ops MSTEAMSV2_OPS;
