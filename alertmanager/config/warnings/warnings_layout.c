// SPDX-License-Identifier: Apache-2.0
// Finds the keys of a route that a dash or the indentation has put in the wrong place.
#include "alertmanager/config/warnings/warnings_internal.h"

static bool has_key(const struct route *r, const char *key)
{
    return yaml_get(r->node, str_c(key)) != NULL;
}

static size_t count_matcher_keys(const struct route *r)
{
    return (size_t)has_key(r, "matchers") + has_key(r, "match") + has_key(r, "match_re");
}

static bool has_intervals(const struct route *r)
{
    return has_key(r, "mute_time_intervals") || has_key(r, "active_time_intervals");
}

static void warn_if_split(struct warner *w, const struct route *r, const struct route *next)
{
    if (next->node->source != r->node->source || !count_matcher_keys(r) ||
        count_matcher_keys(next) || next->written_count)
        return;
    bool has_receiver = has_key(r, "receiver") || r->written_count;
    bool took_receiver = !has_receiver && has_key(next, "receiver");
    // `- continue: true` can be a way to notify the parent's receiver too.
    bool took_continue =
        has_receiver && !r->is_continue && next->is_continue && next->node->count == 1;
    if (!took_receiver && !took_continue)
        return;
    bool is_bare = r->node->count == count_matcher_keys(r);
    warner_add(w, is_bare ? WARNING_STRAY_DASH : WARNING_DOUBTFUL_ROUTE, next->node, next,
               S("the dash begins a new route, which matches every alert: the matchers "
                 "before it do not apply"),
               S("remove the dash; if two routes are meant, name a receiver in each"));
}

// Alerts can have a label "receiver", so that one counts only if the route lacks what it names.
static void warn_if_indented(struct warner *w, const struct route *r, const struct matcher *m)
{
    if (!str_is_one_of(m->name, "continue group_wait group_interval repeat_interval") &&
        !(str_eq(m->name, S("receiver")) && !has_key(r, "receiver") && !r->written_count &&
          config_find_receiver(w->config, m->value)))
        return;
    warner_add(w, WARNING_MISTYPED_MATCHER, r->node, r,
               arena_printf(&w->mem, "\"%.*s\" is among the matchers, so it is read as a label",
                            STR(m->name)),
               S("indent it like the route's other keys"));
}

void warn_of_layout(struct warner *w, const struct route *r, const struct route *next_sibling)
{
    if (next_sibling)
        warn_if_split(w, r, next_sibling);
    for (size_t i = 0; i < r->matchers.count; i++)
        warn_if_indented(w, r, &r->matchers.items[i]);
    if (count_matcher_keys(r) && r->matchers.count == 0)
        warner_add(w, WARNING_DOUBTFUL_ROUTE, r->node, r,
                   S("the matchers are empty, so this route matches every alert"),
                   S("add a matcher, or remove the key"));
    if (r->parent->mute_names.count + r->parent->active_names.count > 0 && !has_intervals(r) &&
        r->receiver->integration_count)
        warner_add(w, WARNING_DOUBTFUL_ROUTE, r->node, r,
                   S("this route notifies at all times: time intervals are not inherited"),
                   S("repeat those of its parent, or write \"mute_time_intervals: []\""));
}
