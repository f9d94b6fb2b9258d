// SPDX-License-Identifier: Apache-2.0
// victorops.h: posts an alert to the REST endpoint of VictorOps (Splunk On-Call).
#pragma once
#include "base/text/yaml/yaml_types.h"
#include "notify/integrations/common/integrations.h"

// upstream: config.VictorOpsConfig.
struct victorops_conf {
    struct integration_conf base;
    str api_key, api_key_file;                    // the file is read at each attempt
    struct yaml_url api_url;                      // its path ends in a slash
    str routing_key, message_type, state_message; // these and all strings below are templated
    str entity_display_name, monitoring_tool;
    struct yaml_str_map custom_fields; // templated values; no key collides with a built-in field
};

extern const struct integration_ops VICTOROPS_OPS;
