// SPDX-License-Identifier: Apache-2.0
// -clusterMode and -defaultTenant.*.
#include "vmalert/flags/options.h"

struct tenant_options vmalert_tenant_options(const struct vmalert_options *o)
{
    enum tenant_mode otherwise = o->evaluates_rules ? TENANTS_REJECTED : TENANTS_IGNORED;
    return (struct tenant_options){.mode = o->cluster_mode ? TENANTS_REQUIRED : otherwise,
                                   .default_graphite = o->default_tenant_graphite,
                                   .default_prometheus = o->default_tenant_prometheus};
}

static bool check_default_tenant(const char *flag, str text, struct err *err)
{
    struct tenant tenant;
    return text.n == 0 || tenant_parse(text, &tenant, err) || err_wrap(err, "%s", flag);
}

bool vmalert_check_tenant_flags(const struct vmalert_options *o, struct err *err)
{
    if (o->cluster_mode && o->remote_read_disable_path_append)
        return err_set(err, ERR_INVALID,
                       "-remoteRead.disablePathAppend cannot be used with -clusterMode, which puts "
                       "the tenant into the path");
    return check_default_tenant("-defaultTenant.graphite", o->default_tenant_graphite, err) &&
           check_default_tenant("-defaultTenant.prometheus", o->default_tenant_prometheus, err);
}
