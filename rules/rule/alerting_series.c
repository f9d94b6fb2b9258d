// SPDX-License-Identifier: Apache-2.0
// The series ALERTS and ALERTS_FOR_STATE.
#include "rules/rule/alerting_internal.h"
#include "rules/rule/sorted_labels.h"

static int64_t series_ts_ms(time_ns ts)
{
    int64_t s = ts / 1000000000;
    if (ts % 1000000000 < 0)
        s--;
    return s * 1000;
}

void alert_put_sample(const struct labels *labels, const char *name, const char *state,
                      double value, time_ns ts, struct series_list *out)
{
    size_t cap = labels->count + 2;
    struct sorted_labels l = {.items = arena_alloc_raw(out->mem, cap * sizeof(struct label))};
    l.count = labels_unpack(labels, l.items);
    sorted_labels_put(&l, S("__name__"), str_c(name));
    if (state)
        sorted_labels_put(&l, S("alertstate"), str_c(state));
    series_list_add(out, l.items, l.count, value, series_ts_ms(ts));
}

static void put_alerts_series(const struct rule_alert *a, time_ns ts, struct series_list *out)
{
    const char *state = a->state == ALERT_FIRING ? "firing" : "pending";
    alert_put_sample(a->labels, "ALERTS", state, 1, ts, out);
}

void alert_put_series(const struct rule_alert *a, time_ns ts, struct series_list *out)
{
    int64_t active_s = series_ts_ms(a->active_at) / 1000;
    put_alerts_series(a, ts, out);
    alert_put_sample(a->labels, "ALERTS_FOR_STATE", NULL, (double)active_s, ts, out);
}

// Remote read has yet to supply it, or the alert may have ended while its series was missing. It is
// then not written to ALERTS_FOR_STATE, from where the next replica to start would restore it.
static bool is_active_at_uncertain(const struct alerting_rule *r, const struct rule_alert *a,
                                   time_ns ts)
{
    return (a->active_at == ts && alerting_awaits_restore(r, a)) ||
           a->missing_since != TIME_UNSET || a->marks.was_missing;
}

bool alerting_put_series(const struct alerting_rule *r, size_t *place, time_ns ts,
                         struct series_list *out)
{
    const struct rule_alert *a = map_next(&r->alerts, place);
    if (!a)
        return false;
    if (a->state == ALERT_INACTIVE)
        return true;
    if (is_active_at_uncertain(r, a, ts))
        put_alerts_series(a, ts, out);
    else
        alert_put_series(a, ts, out);
    return true;
}
