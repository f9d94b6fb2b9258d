// SPDX-License-Identifier: Apache-2.0
// tenant.h: tenants of a VictoriaMetrics cluster (-clusterMode).
//
// A group's tenant becomes two of its labels. Everything that tells alerts and series apart by
// their labels (notifiers, the state file, reloads) thus keeps tenants apart, and vminsert routes
// each series by them, so all tenants share one remote write queue. vminsert strips the labels;
// the datasource client puts them back on every series that it reads.
#pragma once
#include "base/core/arena.h"
#include "base/core/err.h"

#define TENANT_ACCOUNT_LABEL S("vm_account_id")
#define TENANT_PROJECT_LABEL S("vm_project_id")

struct group_conf;

struct tenant {
    uint32_t account, project;
};

// "123" or "456:789". Errors: ERR_SYNTAX.
bool tenant_parse(str text, struct tenant *ret, struct err *err);
bool tenant_is_label(str name);
// For a URL that a tenant is to be appended to. prefix: "/select/" or "/insert/". Errors:
// ERR_INVALID, if the path names a tenant already.
bool tenant_check_path(str path, str prefix, struct err *err);

enum tenant_mode {
    TENANTS_IGNORED,  // vmalert-tool: `tenant` may say anything
    TENANTS_REJECTED, // vmalert without -clusterMode
    TENANTS_REQUIRED,
};

struct tenant_options {
    enum tenant_mode mode;
    str default_graphite;
    str default_prometheus; // also of vlogs groups, whose results are stored as metrics
};

// Where tenants are required: gives the group its default tenant, spells the tenant canonically and
// adds the labels. Errors: ERR_SYNTAX, ERR_INVALID (a tenant is missing or unwanted, or labels name
// another one).
bool tenant_assign(struct group_conf *g, const struct tenant_options *opt, struct arena *mem,
                   struct err *err);
