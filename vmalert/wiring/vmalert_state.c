// SPDX-License-Identifier: Apache-2.0
// -storageDataPath: saves the alerts of all groups, and the detached alerts, in the state file.
#include "vmalert/state/state_file.h"
#include "vmalert/wiring/vmalert.h"

static void add_detached(void *encoder, const struct alerting_rule *r,
                         const struct rule_identity *identity)
{
    state_encoder_add(encoder, r, identity);
}

static void add_rules(void *owner, struct state_encoder *e)
{
    const struct vmalert *v = owner;
    for (size_t i = 0; i < v->group_count; i++) {
        const struct group *g = v->groups[i];
        for (size_t j = 0; j < g->rule_count; j++) {
            if (g->rules[j].alerting)
                state_encoder_add(e, g->rules[j].alerting, NULL);
        }
    }
    detached_alerts_visit(v->detached, add_detached, e);
}

void vmalert_state_init(struct vmalert *v)
{
    const struct state_file_options options = {
        .shared = &v->shared,
        .directory = v->opt->storage_data_path,
        .lookback = v->opt->remote_read_lookback,
        .safe_mode = v->opt->safe_mode,
        .metrics = v->metrics,
        .add_rules = add_rules,
        .owner = v,
    };
    if (options.directory.n == 0)
        return;
    if (options.safe_mode)
        log_printf(&v->env->log, LOG_ERROR, LOG_WHERE,
                   "safe mode, after repeated crashes: the stored alerts are set aside. To leave "
                   "safe mode, restart the process with SIGTERM");
    v->state = state_file_open(&options, v->detached);
    v->shared.on_alerts_changed = state_file_note_change;
    v->shared.alerts_owner = v->state;
}

void vmalert_state_free(struct vmalert *v)
{
    v->shared.on_alerts_changed = NULL;
    state_file_free(take(&v->state));
}
