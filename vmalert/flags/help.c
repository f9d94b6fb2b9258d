// SPDX-License-Identifier: Apache-2.0
#include "vmalert/flags/help.h"

#include "base/text/terminal.h"

#define IGNORED_HELP "Accepted for compatibility" // the help of every ignored flag begins with this

static const struct topic {
    const char *title;
    const char *prefixes[8]; // a flag belongs here if its name has one of these
} TOPICS[] = {
    {"Rules", {"rule", "group.", "evaluation", "external.", "config", "dryRun", "disableAlert"}},
    {"Datasource", {"datasource."}},
    {"Alertmanagers", {"notifier.", "promscrape."}},
    {"Writing results and state", {"remoteWrite."}},
    {"Restoring state", {"remoteRead."}},
    {"Cluster", {"cluster."}},
    {"Replay", {"replay."}},
    {"Web server", {"http", "tls", "mtls", "flagsAuth", "metricsAuth", "pprofAuth", "reloadAuth"}},
    {"Logs, metrics and traces", {"logger", "metrics.", "pushmetrics.", "tracing."}},
    {"General", {""}},
    {"Accepted and ignored", {NULL}},
};

static bool is_about(const struct flag *flag, const struct topic *topic)
{
    if (str_starts(str_c(flag->help), S(IGNORED_HELP)))
        return !topic->prefixes[0];
    for (const char *const *prefix = topic->prefixes; *prefix; prefix++) {
        if (str_starts(str_c(flag->name), str_c(*prefix)))
            return true;
    }
    return false;
}

static const struct topic *topic_of(const struct flag *flag)
{
    size_t i = 0;
    while (i + 1 < ARRAY_LEN(TOPICS) && !is_about(flag, &TOPICS[i]))
        i++;
    return &TOPICS[i];
}

void vmalert_help(const struct flags *flags, bool has_colours, struct buf *out)
{
    defer(arena_done) struct arena mem = {0};
    struct flag *items = arena_array(&mem, struct flag, flags->count);
    buf_printf(out, "%s\n\nUsage: %s -rule=FILE -datasource.url=URL -notifier.url=URL [flags]\n",
               flags->about, flags->program);
    buf_put(out, S("\nA running vmalert serves the manual at /vmalert/manual/.\n"));
    for (const struct topic *topic = TOPICS; topic < TOPICS + ARRAY_LEN(TOPICS); topic++) {
        struct flags part = {.style = FLAGS_GO, .items = items};
        for (size_t i = 0; i < flags->count; i++) {
            if (!flags->items[i].is_hidden && topic_of(&flags->items[i]) == topic)
                items[part.count++] = flags->items[i];
        }
        if (part.count == 0)
            continue;
        size_t from = out->n + 1;
        buf_printf(out, "\n%s:", topic->title);
        terminal_paint(out, from, has_colours ? PAINT_BOLD : PAINT_NONE);
        flags_help(&part, out);
    }
}
