// SPDX-License-Identifier: Apache-2.0
// Finds receivers that no route leads to, those that are empty by mistake, and slow rate limits.
#include "alertmanager/config/warnings/warnings_internal.h"
#include "notify/delivery/rate.h"
#include "notify/integrations/webhook.h"

// The names of receivers that are meant to drop their alerts, and of those that are meant not to.
#define DROPS                                                                                      \
    "(?i).*(null|black.?hole|drop|discard|ignore|void|silen|mute|dummy|empty|disabled).*|"         \
    "(.*[ _-])?no(ne|op|body|thing|where)?([ _-].*)?"
#define DELIVERS "(?i).*(pager|on.?call|slack|mail|opsgenie|telegram|discord).*"

// A receiver without integrations, such as "null", loses nothing by being unused.
static void warn_if_unused(struct warner *w, const struct config_receiver *r)
{
    if (r->is_routed || r->integration_count == 0 || !warner_wants(w, WARNING_UNUSED_RECEIVER))
        return;
    warner_add(
        w, WARNING_UNUSED_RECEIVER, r->node, NULL,
        arena_printf(&w->mem, "receiver \"%.*s\" is unused: no route leads to it", STR(r->name)),
        S("name it in a route or as a fallback, or remove it"));
}

// `[]` is how a generator or a person says "none", so only a key without a value counts.
static const struct yaml_node *find_empty_list(const struct config_receiver *r)
{
    yaml_each (i, r->node) {
        const struct yaml_member *m = &r->node->members[i];
        if (str_ends(m->key->text, S("_configs")) && !m->is_replaced &&
            m->value->kind == YAML_NULL && m->value->text.n == 0)
            return m->key;
    }
    return NULL;
}

static void warn_if_empty(struct warner *w, const struct config_receiver *r)
{
    const struct yaml_node *key = find_empty_list(r);
    enum warning_check check = key ? WARNING_EMPTY_RECEIVER : WARNING_DOUBTFUL_RECEIVER;
    bool is_doubtful = !r->integration_count && w->config->routed_integrations;
    if (!r->is_routed || (!key && !is_doubtful) || warner_has_shape(w, check, r->name, DROPS))
        return;
    if (key)
        warner_add(w, check, key, NULL,
                   S("this key has no integration under it, so it notifies nobody"),
                   S("add one; if none is meant, remove the key or write []"));
    else if (warner_has_shape(w, check, r->name, DELIVERS))
        warner_add(w, check, r->node, NULL,
                   S("this receiver has no integrations, so its alerts are dropped"),
                   S("add one, or give it a name such as \"blackhole\""));
}

// A low rate is the service's choice, so only a burst that at least doubles the wait is reported.
static void warn_of_burst(struct warner *w, const struct config_receiver *r,
                          const struct notify_rate *rate)
{
    if (!rate || rate_spacing(rate) < DUR_MINUTES(1) || 2 * (rate->burst - 1) < rate->requests)
        return;
    str message = arena_printf(
        &w->mem,
        "after its burst, this receiver's rate_limit allows only one notification every %lld s",
        (long long)(rate_spacing(rate) / DUR_SECONDS(1)));
    warner_add(w, WARNING_DOUBTFUL_RECEIVER, r->node, NULL, message,
               S("lower burst; the requests that it leaves are spread over the period"));
}

void warn_of_receiver(struct warner *w, const struct config_receiver *r)
{
    warn_if_unused(w, r);
    warn_if_empty(w, r);
    const struct yaml_list *hooks = &r->lists[KIND_WEBHOOK];
    for (size_t i = 0; i < hooks->count; i++)
        warn_of_burst(w, r, YAML_PTR_LIST_AT(hooks, struct webhook_conf, i)->rate_limit);
}
