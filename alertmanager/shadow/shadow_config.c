// SPDX-License-Identifier: Apache-2.0
// Compares the shadow's configuration with those that the source's peers print, as `amtool config
// diff` does. Both sides are read from their printed form, so what that omits differs on neither.
#include "alertmanager/config/diff/route_diff.h"
#include "alertmanager/config/diff/skeleton.h"
#include "alertmanager/shadow/shadow_internal.h"
#include "base/text/yaml/yaml_print.h"

#define ALERT_BYTES 512 // an estimate, with the label set that it keeps alive

// ---- the printed configurations ----------------------------------------------------------------

static bool load(const struct shadow *s, str text, struct printed_config *to, struct err *err)
{
    if (to->skeleton && str_eq(to->text, text))
        return true;
    const struct config_options options = {.env = s->env, .matchers = s->opt.matchers};
    struct config *skeleton = skeleton_load(text, &options, err);
    if (!skeleton)
        return false;
    config_unref(to->skeleton);
    *to = (struct printed_config){skeleton, .text = arena_str(&skeleton->mem, text)};
    return true;
}

// A new text takes the place of the one that was seen longest ago.
static struct printed_config *place_of(struct configs *c, str text)
{
    struct printed_config *oldest = c->sources;
    for (struct printed_config *p = c->sources; p < c->sources + ARRAY_LEN(c->sources); p++) {
        if (str_eq(p->text, text))
            return p;
        if (p->last_poll < oldest->last_poll)
            oldest = p;
    }
    return oldest;
}

void shadow_load_configs(struct shadow *s, str status)
{
    struct configs *c = &s->configs;
    defer(arena_done) struct arena mem = {0};
    const json *config = json_get(json_parse(status, false, &mem, NULL), S("config"));
    str text = json_str(json_get(config, S("original")));
    str own =
        arena_str(&mem, config_printed(s->server.config)); // a reload may come between two reads
    struct printed_config *source = place_of(c, text);
    bool ok = c->error.code == ERR_NONE && load(s, own, &c->own, &c->error) &&
              load(s, text, source, &c->error);
    c->has_same_inhibitions =
        ok && route_diff_has_same_inhibitions(c->own.skeleton, source->skeleton);
    if (ok)
        source->last_poll = s->poll.number + 1;
}

bool shadow_has_configs(const struct shadow *s)
{
    return s->configs.error.code == ERR_NONE && s->configs.sources->skeleton &&
           str_eq(s->configs.own.text, config_printed(s->server.config));
}

str shadow_masked_settings(const struct shadow *s, struct arena *mem)
{
    struct buf names = {.mem = mem};
    defer(map_done) struct map listed = {0};
    for (str line, name, value, rest = config_printed(s->server.config);
         str_cut(rest, '\n', &line, &rest);) {
        if (!str_cut(line, ':', &name, &value) || !str_eq(str_trim(value), S(YAML_SECRET_TEXT)))
            continue;
        name = str_skip(name, str_find_last(name, ' ') + 1);
        if (map_find(&listed, xxh64(name), map_eq_any, NULL))
            continue;
        map_insert(&listed, xxh64(name), &names);
        buf_printf(&names, "%s%.*s", names.n ? ", " : "", STR(name));
    }
    return buf_str(&names);
}

// ---- the alerts that are compared --------------------------------------------------------------

void shadow_note_alert(struct shadow *s, struct labels *labels)
{
    uint64_t room = budget_share(s->env->budget, BUDGET_WORK) / 8 / ALERT_BYTES;
    s->configs.lacks_alerts |= s->configs.alerts.count >= MIN(room, SHADOW_ALERTS_MAX);
    if (!s->configs.lacks_alerts &&
        !map_find(&s->configs.alerts, labels_hash(labels), map_eq_any, NULL))
        map_insert(&s->configs.alerts, labels_hash(labels), labels_ref(labels));
}

// ---- comparing ---------------------------------------------------------------------------------

static void report_change(const struct route_change *c, time_ns now, struct differences *out)
{
    defer(buf_done) struct buf example = {0}, before = {0}, after = {0};
    buf_put_labels(&example, c->examples[0]);
    route_report_put_receivers(&before, &c->before.receivers);
    route_report_put_receivers(&after, &c->after.receivers);
    for (size_t i = 0; i < c->details.count; i++)
        buf_printf(&after, "; %.*s", STR(c->details.items[i].text));
    differences_add(out, S(""),
                    (struct difference){"configuration", buf_str(&example), buf_str(&before),
                                        buf_str(&after), .count = c->alert_count, .last_at = now});
}

static void compare(const struct shadow *s, const struct printed_config *source,
                    struct differences *out)
{
    const struct printed_config *own = &s->configs.own;
    struct route_diff diff = {.env = s->env,
                              .before = {.config = source->skeleton, .printed = source->text},
                              .after = {.config = own->skeleton, .printed = own->text},
                              .is_strict = true};
    struct err err = ERR_INIT;
    struct first_edit edit;
    if (!route_diff_run(&diff, &s->configs.alerts, &err))
        differences_add(out, S(""),
                        (struct difference){"rejected", S("the configuration"), S("printed"),
                                            err_str(&err), .count = 1, .last_at = env_now(s->env)});
    else if (route_diff_find_edit(&diff, &edit))
        differences_add(out, S(""),
                        (struct difference){"configuration", edit.subject, edit.before, edit.after,
                                            .count = 1, .last_at = env_now(s->env)});
    for (size_t i = 0; i < diff.changes.count; i++)
        report_change(diff.changes.items[i], env_now(s->env), out);
    route_diff_done(&diff);
}

// A peer may have another configuration than the one that has responded last.
void shadow_compare_configs(const struct shadow *s, struct differences *out)
{
    double peer_count = MAX(s->counters.member_count, (double)s->opt.urls.count);
    for (size_t i = 0; i < ARRAY_LEN(s->configs.sources) && shadow_has_configs(s); i++) {
        const struct printed_config *source = &s->configs.sources[i];
        double age = (double)s->poll.number - (double)source->last_poll;
        if (source->skeleton && age <= SHADOW_POLLS_PER_PEER * (peer_count - 1))
            compare(s, source, out);
    }
}

void shadow_configs_done(struct shadow *s)
{
    for (size_t i = 0; i < ARRAY_LEN(s->configs.sources); i++)
        config_unref(s->configs.sources[i].skeleton);
    config_unref(s->configs.own.skeleton);
    map_each (struct labels, labels, &s->configs.alerts)
        labels_unref(labels);
    map_done(&s->configs.alerts);
}
