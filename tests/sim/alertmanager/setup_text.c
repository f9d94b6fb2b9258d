// SPDX-License-Identifier: Apache-2.0
// The text of labels, group keys and the configuration file.
#include "tests/sim/alertmanager/setup.h"

const char *setup_label_name(enum setup_label label)
{
    static const char *const NAMES[] = {"alertname", "instance", "severity", "team"};
    return NAMES[label];
}

const char *setup_label_value(enum setup_label label, size_t value)
{
    static char instances[SETUP_INSTANCES_MAX][8];
    static const char *const VALUES[SETUP_LABELS][SETUP_VALUES] = {
        [ALERTNAME] = {"Down", "Slow"},
        [SEVERITY] = {"critical", "warning"},
        [TEAM] = {"db", "web"},
    };
    if (label != INSTANCE)
        return VALUES[label][value];
    if (!instances[value][0])
        snprintf(instances[value], sizeof(instances[value]), "a%zu", value);
    return instances[value];
}

void setup_put_labels_json(struct buf *out, const struct setup_labels *labels)
{
    for (enum setup_label label = 0; label < SETUP_LABELS; label++)
        buf_printf(out, "%c\"%s\":\"%s\"", label ? ',' : '{', setup_label_name(label),
                   setup_label_value(label, labels->values[label]));
    buf_put_c(out, '}');
}

void setup_put_matcher(struct buf *out, const struct setup_matcher *m)
{
    static const char *const OPERATORS[] = {
        [IS_EQUAL] = "=", [IS_UNEQUAL] = "!=", [IS_ANY] = "=~", [IS_IN_LONG_LIST] = "=~"};
    buf_printf(out, "%s%s\"%s", setup_label_name(m->label), OPERATORS[m->test],
               m->test == IS_ANY ? ".+" : setup_label_value(m->label, m->value));
    if (m->test == IS_IN_LONG_LIST) {
        buf_put_c(out, '|');
        buf_put_fill(out, 'x', SETUP_LONG_LIST_BYTES);
    }
    buf_put_c(out, '"');
}

void setup_put_route_key(struct buf *out, const struct setup *s, size_t route)
{
    if (route == 0) {
        buf_put(out, S("{}"));
        return;
    }
    setup_put_route_key(out, s, s->routes[route].parent);
    buf_put(out, S("/{"));
    setup_put_matcher(out, &s->routes[route].matcher);
    buf_put_c(out, '}');
}

void setup_put_group_labels(struct buf *out, const struct setup_labels *labels, unsigned group_by)
{
    const char *separator = "";
    buf_put_c(out, '{');
    for (enum setup_label label = 0; label < SETUP_LABELS; label++) {
        if (!mask_has(group_by, label))
            continue;
        buf_printf(out, "%s%s=\"%s\"", separator, setup_label_name(label),
                   setup_label_value(label, labels->values[label]));
        separator = ", ";
    }
    buf_put_c(out, '}');
}

static void put_label_names(struct buf *out, int indent, const char *key, unsigned labels)
{
    const char *separator = "";
    buf_printf(out, "%*s%s: [", indent, "", key);
    for (enum setup_label label = 0; label < SETUP_LABELS; label++) {
        if (!mask_has(labels, label))
            continue;
        buf_printf(out, "%s%s", separator, setup_label_name(label));
        separator = ", ";
    }
    buf_put(out, S("]\n"));
}

static void put_timer(struct buf *out, int indent, const char *key, dur_ns value, dur_ns inherited)
{
    if (value != inherited)
        buf_printf(out, "%*s%s: %.0fs\n", indent, "", key, dur_to_seconds(value));
}

static void put_storm_route(struct buf *out, const struct setup *s)
{
    buf_printf(
        out,
        "  routes:\n"
        "  - {matchers: [alertname=Storm], receiver: storm, group_by: [%s], escalation: false,\n"
        "     group_wait: 5s, repeat_interval: 4h}\n",
        s->storm == STORM_IN_ONE_GROUP ? "alertname" : "'...'");
}

static void put_storm_receiver(struct buf *out)
{
    buf_printf(out,
               "- name: storm\n"
               "  webhook_configs:\n"
               "  - url: 'http://%s:%d/d%d'\n"
               "  - url: 'http://%s:%d/d%d?status={{ .Status }}'\n",
               RECEIVER_IP, RECEIVER_PORT, STORM_STREAMED, RECEIVER_IP, RECEIVER_PORT,
               STORM_TEMPLATED);
}

// The file leaves out what a route inherits.
static void put_route(struct buf *out, const struct setup *s, size_t index, int indent)
{
    const struct setup_route *r = &s->routes[index];
    const struct setup_route *parent = index ? &s->routes[r->parent] : &SETUP_ROUTE_DEFAULT;
    if (index == 0 || r->receiver != parent->receiver)
        buf_printf(out, "%*sreceiver: r%zu\n", indent, "", r->receiver);
    if (r->group_by != parent->group_by)
        put_label_names(out, indent, "group_by", r->group_by);
    put_timer(out, indent, "group_wait", r->group_wait, parent->group_wait);
    put_timer(out, indent, "group_interval", r->group_interval, parent->group_interval);
    put_timer(out, indent, "repeat_interval", r->repeat_interval, parent->repeat_interval);
    if (r->continues)
        buf_printf(out, "%*scontinue: true\n", indent, "");
    if (r->is_escalation != parent->is_escalation)
        buf_printf(out, "%*sescalation: %s\n", indent, "", r->is_escalation ? "true" : "false");
    if (r->schedule != ALWAYS_ACTIVE)
        buf_printf(out, "%*s%s_time_intervals: [t%zu]\n", indent, "",
                   r->schedule == MUTED_DURING ? "mute" : "active", index);
    size_t children = index == 0 && s->storm != NO_STORM;
    if (children > 0)
        put_storm_route(out, s);
    for (size_t i = index + 1; i < s->route_count; i++) {
        if (s->routes[i].parent != index)
            continue;
        if (children++ == 0)
            buf_printf(out, "%*sroutes:\n", indent, "");
        for (int twin = s->routes[i].twin_minute > 0; twin >= 0; twin--) {
            buf_printf(out, "%*s- matchers: ['", indent, "");
            setup_put_matcher(out, &s->routes[i].matcher);
            buf_printf(out, "'] # route %zu\n", i);
            if (twin && !s->routes[i].continues)
                buf_printf(out, "%*s  continue: true\n", indent, "");
            if (s->routes[i].twin_minute > 0)
                buf_printf(out, "%*s  %s_time_intervals: [t%zu]\n", indent, "",
                           twin ? "active" : "mute", i);
            put_route(out, s, i, indent + 2);
        }
    }
}

static void put_fallback(struct buf *out, const struct setup *s, size_t receiver)
{
    for (const struct setup_route *r = s->routes; r < s->routes + s->route_count; r++) {
        bool is_chain = r->has_chain && r->fallback == receiver;
        if (is_chain || (r->receiver == receiver && r->fallback_after > 0)) {
            buf_printf(out, "  fallback: {receiver: r%zu, after: %.0fs}\n",
                       r->fallback + (is_chain ? SETUP_CHAIN_STEP : 0),
                       dur_to_seconds(r->fallback_after));
            return;
        }
    }
}

static void put_receiver(struct buf *out, const struct setup *s, size_t receiver)
{
    buf_printf(out, "- name: r%zu\n", receiver);
    put_fallback(out, s, receiver);
    if (s->has_chat)
        buf_printf(out,
                   "  slack_configs:\n"
                   "  - api_url: 'http://%s:%d%s'\n"
                   "    send_resolved: true\n"
                   "    text: '%s'\n",
                   RECEIVER_IP, RECEIVER_PORT, CHAT_PATH,
                   "{{ range .Alerts }}{{ .Status | toUpper }} {{ .Labels.instance }} since "
                   "{{ .StartsAt }}: {{ .Annotations.Values | join \", \" }}{{ end }}");
    buf_put(out, S("  webhook_configs:\n"));
    for (size_t i = s->webhook_count; i-- > 0;) {
        const struct setup_webhook *w = &s->webhooks[i];
        if (w->receiver != receiver || w->is_removed)
            continue;
        buf_printf(out, "  - {url: 'http://%s:%d/d%zu", RECEIVER_IP, RECEIVER_PORT,
                   setup_url(w, i));
        if (w->room > 0)
            buf_printf(out, "?room=%zu&token=%zu", w->room, w->token);
        buf_printf(out, "'%s%s", w->send_resolved ? "" : ", send_resolved: false",
                   w->send_resolved_when_muted ? ", send_resolved_when_muted: true" : "");
        if (s->includes_links)
            buf_put(out, S(", include_links: true"));
        if (w->max_alerts > 0)
            buf_printf(out, ", max_alerts: %zu", w->max_alerts);
        buf_put(out, S("}\n"));
    }
}

// A run starts at midnight UTC.
static void put_time_intervals(struct buf *out, const struct setup *s)
{
    for (size_t i = 0, written = 0; i < s->route_count; i++) {
        const struct setup_route *r = &s->routes[i];
        if (r->schedule == ALWAYS_ACTIVE && !r->twin_minute)
            continue;
        if (written++ == 0)
            buf_put(out, S("time_intervals:\n"));
        int from = r->twin_minute ? 0 : (int)(r->time_interval.from / DUR_MINUTES(1));
        int until = r->twin_minute ?: (int)(r->time_interval.until / DUR_MINUTES(1));
        buf_printf(
            out,
            "- name: t%zu\n"
            "  time_intervals: [times: [{start_time: '%02d:%02d', end_time: '%02d:%02d'}]]\n",
            i, from / 60, from % 60, until / 60, until % 60);
    }
}

void setup_put_yaml(struct buf *out, const struct setup *s)
{
    buf_put(out, S("route:\n"));
    put_route(out, s, 0, 2);
    buf_put(out, S("receivers:\n"));
    for (size_t i = 0; i < s->receiver_count; i++) {
        if (!mask_has(s->removed_receivers, i))
            put_receiver(out, s, i);
    }
    for (size_t i = 0; i < s->route_count; i++) {
        if (s->routes[i].fallback_after > 0 && s->routes[i].fallback == SETUP_FIRST_FALLBACK + i)
            put_receiver(out, s, s->routes[i].fallback);
        if (s->routes[i].has_chain && s->routes[i].fallback == SETUP_FIRST_FALLBACK + i)
            put_receiver(out, s, s->routes[i].fallback + SETUP_CHAIN_STEP);
    }
    if (s->storm != NO_STORM)
        put_storm_receiver(out);
    put_time_intervals(out, s);
    if (s->has_inhibit_rule) {
        buf_put(out, S("inhibit_rules:\n"
                       "- source_matchers: [severity=critical]\n"
                       "  target_matchers: [severity=warning]\n"));
        put_label_names(out, 2, "equal", s->inhibit_equal);
    }
}
