// SPDX-License-Identifier: Apache-2.0
// jira.h: keeps one Jira issue per group. The issue is looked up by its label, created or updated,
// and moved through the workflow as the group fires and resolves (developer.atlassian.com, "Search
// After Write with Search And Reconcile").
//
// If a request that creates an issue gets no response, the attempt searches for that issue for 30 s
// before it creates another. A second issue is still possible if Jira's search lags for longer. It
// is also possible after a crash of the sending peer, unless the peer that takes over was waiting
// for that request.
//
// If a person removes the label ALERT{…}, the next firing notification creates a new issue.
//
// Unlike in upstream, network errors are retried, api.atlassian.com counts as Cloud, and fields
// that Jira rejects are left out.
#pragma once
#include "base/text/yaml/yaml_types.h"
#include "notify/integrations/common/integrations.h"

struct jira_field {
    str text;                      // templated
    struct opt_bool enable_update; // if false, the field is only sent at creation; default: true
};

struct jira_labels {
    struct str_list values;        // templated
    struct opt_bool enable_update; // as in jira_field
};

// upstream: config.JiraConfig.
struct jira_conf {
    struct integration_conf base;
    struct yaml_url api_url;
    str api_type; // "auto", "cloud", "datacenter"
    str project;  // this and the following strings are templated
    struct jira_field summary;
    struct jira_field description; // a JSON document for version 3 of the API
    struct jira_labels labels;
    str priority, issue_type;
    str reopen_transition, resolve_transition; // empty: the status is not changed
    str wont_fix_resolution;                   // issues with this resolution are not reopened
    dur_ns reopen_duration;                    // how long an issue that is done may be reopened
    const struct yaml_node *fields;            // a mapping; its entries override the other fields
    struct str_list create_only_fields;        // IDs of fields that an update leaves out
};

extern const struct integration_ops JIRA_OPS;
