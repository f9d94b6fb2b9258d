// SPDX-License-Identifier: Apache-2.0
// Tries the secrets and certificates of a configuration before it becomes active.
#include "alertmanager/config/client_files.h"
#include "alertmanager/wiring/am.h"

bool am_runtime_check_files(struct am_runtime *r, struct err *err)
{
    const struct am *am = r->am;
    struct file_checks *all = r->files = file_checks_new(am->env);
    if (am->shadow)
        return true;
    client_files_add(all, r->config, am->opt.features.event_recorder);
    file_checks_run(all);
    return am->runtime ? file_checks_allow_reload(all, am->runtime->files, err)
                       : file_checks_allow_start(all, am->opt.config_strict_files, err);
}
