// SPDX-License-Identifier: Apache-2.0
// Logs the template errors of a configuration when it is applied. They do not prevent the load, so
// they would otherwise go unnoticed until the first notification.
#include "alertmanager/config/field_check.h"
#include "alertmanager/wiring/am.h"
#include "notify/templates/tplfuncs.h"

// The check blocks the core thread, so anything beyond these limits is left to `amtool
// check-config`.
#define FILE_BYTES_MAX ((size_t)1 << 20)
#define TEXTS_MAX      2000
#define LOGGED_MAX     20

struct template_errors {
    struct log log;
    size_t count;
};

static void on_problem(void *owner, const struct field_problem *p)
{
    struct template_errors *s = owner;
    if (p->verdict != TEXT_FAILS || s->count++ >= LOGGED_MAX)
        return;
    log_warn(&s->log,
             "A template in the configuration fails: messages go without its text, or fail",
             LOG_STR("field", p->field), LOG_STR("receiver", p->receiver), LOG_INT("line", p->line),
             LOG_STR("file", p->file), LOG_STR("err", p->error));
}

void am_warn_of_template_errors(const struct log *log, const struct am_runtime *r)
{
    struct env *env = r->config->context.env;
    struct template_errors s = {.log = log_with(log, LOG_STR("component", S("configuration")))};
    const struct tplfuncs_context clock = {.now = env_now(env),
                                           .local = r->config->context.local,
                                           .find_zone = r->config->context.find_zone,
                                           .owner = r->config->context.zones};
    static const struct tpl_limits LIMITS = {.steps = 20000, .memory_bytes = 1 << 20};
    struct text_checker texts = {.clock = &clock, .texts_max = TEXTS_MAX, .limits = &LIMITS};
    size_t bytes = 0;
    for (size_t i = 0; i < r->config->sources.count; i++)
        bytes += r->config->sources.items[i]->yaml.text.n;
    if (bytes > FILE_BYTES_MAX)
        return;
    field_check(&r->config->sources, &r->templates, &texts, on_problem, &s);
    text_checker_done(&texts);
    if (s.count > LOGGED_MAX)
        log_warn(&s.log, "More templates in the configuration fail; see amtool check-config",
                 LOG_INT("count", s.count - LOGGED_MAX));
}
