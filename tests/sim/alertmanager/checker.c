// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/alertmanager/checker.h"

#include <stdarg.h>

#include "tests/sim/alertmanager/waits.h"

static bool has_inbox(const struct checker *c, const struct notification *n)
{
    for (const struct inbox *in = c->inboxes; in; in = in->next) {
        if (inbox_owns(in, n))
            return true;
    }
    return false;
}

void checker_run(struct checker *c, const struct plan *plan, const struct history *history)
{
    truth_init(&c->truth, plan, history, &c->allowances, &c->mem);
    c->inboxes = inboxes_build(&c->truth, &c->mem);
    waits_build(c->inboxes, &c->mem);
    for (const struct notification *n = history->first; n; n = n->next) {
        if (!has_inbox(c, n))
            checker_report(c, NULL, n->at, "misrouted", "no route sends the group %.*s to d%zu",
                           STR(n->group_key), n->destination);
    }
    for (const struct inbox *in = c->inboxes; in; in = in->next) {
        checker_check_content(c, in);
        checker_check_arrival(c, in);
        checker_check_incidents(c, in);
        // The other rules need to know which alerts a notification settles.
        if (in->is_truncated && allows(&c->truth, ALLOW_TRUNCATED_INBOX))
            continue;
        checker_check_reasons(c, in);
        if (in->route->is_escalation && !in->is_fallback)
            checker_check_escalation(c, in);
        if (inbox_has_wait(in))
            checker_check_waits(c, in);
    }
    checker_check_restarts(c);
    if (plan_has(plan, WITH_STORM))
        checker_check_storm(c);
}

void checker_done(struct checker *c)
{
    arena_done(&c->mem);
}

void checker_report(struct checker *c, const struct inbox *in, mono_ns at, const char *rule,
                    const char *fmt, ...)
{
    char text[256];
    va_list args;
    va_start(args, fmt);
    vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    struct violation **link = &c->violations;
    for (; *link && (*link)->at <= at; link = &(*link)->next) {
        if ((*link)->at == at && (*link)->inbox == in && str_eq((*link)->text, str_c(text)))
            return;
    }
    struct violation *v = arena_new(&c->mem, struct violation);
    *v = (struct violation){*link, rule, at, in, arena_str(&c->mem, str_c(text))};
    *link = v;
}

void checker_expect(struct checker *c, const struct inbox *in, struct expectation e)
{
    if (e.arrived <= e.due || e.due >= FOREVER ||
        (e.due >= in->truth->history->end && allows(in->truth, ALLOW_DUE_AFTER_END)))
        return;
    if (e.arrived == FOREVER)
        checker_report(c, in, e.due, arena_printf(&c->mem, "lost-%s", e.what).p,
                       "a%zu#%zu is due and never arrives", e.alert, e.episode);
    else
        checker_report(c, in, e.due, arena_printf(&c->mem, "late-%s", e.what).p,
                       "a%zu#%zu is due and arrives %.1f s later", e.alert, e.episode,
                       dur_to_seconds(e.arrived - e.due));
}
