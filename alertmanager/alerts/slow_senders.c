// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/alerts/slow_senders.h"

#define POSTS_MIN    4              // each replica of a sender may resolve at a time of its own
#define LATENESS_MIN DUR_SECONDS(5) // a script may keep posting "resolved just now"
#define KEPT_FOR     DUR_MINUTES(5)

static bool is_current(const struct expired_alert *a, time_ns now)
{
    return a->post_count > 0 && now >= a->last_at && now - a->last_at < KEPT_FOR;
}

const struct expired_alert *slow_senders_find(const struct slow_senders *s)
{
    const struct expired_alert *oldest = NULL;
    for (const struct expired_alert *a = s->samples; a < s->samples + ARRAY_LEN(s->samples); a++) {
        if (a->post_count >= POSTS_MIN && is_current(a, env_now(s->env)) &&
            (!oldest || a->first_at < oldest->first_at))
            oldest = a;
    }
    return oldest;
}

static void count_post(struct slow_senders *s, struct expired_alert *a, const struct alert *posted)
{
    a->ends_at = posted->ends_at.t;
    a->last_at = posted->updated_at;
    if (a->post_count + 1 == POSTS_MIN && !slow_senders_find(s))
        log_warn(&s->env->log,
                 "An alert keeps arriving expired and is not notified, so check its sender's clock",
                 LOG_C("alertname", a->name));
    a->post_count++;
}

void slow_senders_note(struct slow_senders *s, const struct alert *known,
                       const struct alert *posted)
{
    uint64_t fingerprint = posted->labels->fingerprint;
    struct expired_alert *a = &s->samples[fingerprint % ARRAY_LEN(s->samples)];
    time_ns now = posted->updated_at, start = posted->starts_at.t, end = posted->ends_at.t;
    if (is_current(a, now) && a->fingerprint != fingerprint)
        return;
    if (end > now - LATENESS_MIN) {
        a->post_count = 0;
    } else if (is_current(a, now)) {
        if (start == a->starts_at && end > a->ends_at)
            count_post(s, a, posted);
    } else if (start < known->ends_at.t && end > known->ends_at.t) {
        *a = (struct expired_alert){fingerprint, .starts_at = start, .first_at = now};
        snprintf(a->name, sizeof(a->name), "%.*s", STR(alert_name(posted)));
        count_post(s, a, posted);
    }
}
