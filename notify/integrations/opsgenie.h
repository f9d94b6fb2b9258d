// SPDX-License-Identifier: Apache-2.0
// opsgenie.h: keeps one Opsgenie alert per group, identified by its alias. Each firing notification
// creates it and, with update_alerts, updates its texts. It is closed when the group has resolved.
//
// Opsgenie's API ends on 5 April 2027. Its successor, Jira Service Management, has the same API for
// integrations (developer.atlassian.com, "Integration events" of Jira Service Management ops;
// support.atlassian.com, "What happens when Opsgenie is turned off").
#pragma once
#include "base/text/yaml/yaml_types.h"
#include "notify/integrations/common/integrations.h"

// The path of Jira Service Management's API at api.atlassian.com.
#define OPSGENIE_SUCCESSOR_PATH "/jsm/ops/integration/"

struct opsgenie_responder {
    str id, name, username, type; // templated; a responder is left out if all render empty
};

// upstream: config.OpsGenieConfig.
struct opsgenie_conf {
    struct integration_conf base;
    str api_key, api_key_file;        // templated; the file is read at each attempt
    struct yaml_url api_url;          // its path ends in a slash
    str message, description, source; // these and all strings below are templated
    struct yaml_str_map details;      // the values are templated
    str entity;
    struct yaml_list responders; // holds struct opsgenie_responder
    str actions, tags;           // comma-separated lists
    str note, priority;
    bool update_alerts;
};

extern const struct integration_ops OPSGENIE_OPS;
