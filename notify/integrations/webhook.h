// SPDX-License-Identifier: Apache-2.0
// webhook.h: posts the notification data as JSON.
#pragma once
#include "base/text/yaml/yaml_types.h"
#include "notify/integrations/common/integrations.h"

struct tpldata;

// For a service that reports errors in a JSON body, even with status 200.
struct webhook_response {
    str field;                                        // a member of the body
    struct str_list success, rate_limited, too_large; // its values; any other is a rejection
};

// upstream: config.WebhookConfig. Exactly one of url and url_file is set.
struct webhook_conf {
    struct integration_conf base;
    struct yaml_url url;             // templated; a secret
    str url_file;                    // read at each attempt, templated
    uint64_t max_alerts;             // 0: all
    const struct yaml_node *payload; // replaces the standard body; NULL: not set
    bool include_links; // the standard body also has ackURL, and each alert url and acknowledgedBy
    struct str_list string_keys; // the payload's strings below these keys are not parsed as YAML
    str method;                  // empty: POST
    const struct webhook_response *response; // NULL: the status alone decides
    const struct notify_rate *rate_limit;    // NULL: none
    uint64_t max_body_bytes;                 // 0: no limit
};

extern const struct integration_ops WEBHOOK_OPS;

// Appends the standard body. `version` is "4" for webhooks; incident.io uses the format with "1".
void webhook_put_body(const struct tpldata *d, str version, str group_key, uint64_t truncated,
                      struct buf *out);
