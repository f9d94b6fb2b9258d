// SPDX-License-Identifier: Apache-2.0
#include "rules/rule/log_position.h"

#include "base/core/hash.h"
#include "base/text/codec/cursor.h"
#include "rules/rule/alerting.h"

#define STALE_UNNOTICED DUR_SECONDS(90) // before a freshness check with a window of a minute fails
#define RECOVERY_REREAD_EVERY 4         // intervals
#define TAKEN_KEPT            DUR_MINUTES(5) // beyond the interval

static uint64_t key_of(const struct rule *r)
{
    return hash_mix(hash_mix(xxh64(r->group->name), xxh64(r->group->tenant)), xxh64(r->conf->name));
}

// Returns the time up to which everything was read, or 0 if that is unknown.
static time_ns read_until(const struct alerting_rule *r)
{
    const struct rules_shared *shared = r->rule.shared;
    const struct log_position *p = &r->log_position;
    if (p->latest || !shared->log_positions) {
        uint64_t open = p->unread | p->untrusted;
        int count = open ? LOG_INTERVALS_MAX - __builtin_clzll(open) : 0;
        return sub_saturated(p->latest, mul_saturated(r->rule.group->interval, count));
    }
    const struct recent_value *taken =
        recent_values_find(shared->log_positions, key_of(&r->rule), env_mono(shared->env));
    return taken ? taken->value : 0;
}

static uint64_t low_bits(int64_t count)
{
    return count >= LOG_INTERVALS_MAX ? UINT64_MAX : (UINT64_C(1) << count) - 1;
}

// Without eval_alignment, the intervals after a restart have another phase. The oldest one then
// overlaps what was read, unless that is a matter of a hundredth.
void log_position_advance(struct alerting_rule *r, time_ns ts, time_ns fallback)
{
    struct log_position *p = &r->log_position;
    dur_ns interval = r->rule.group->interval;
    time_ns since = p->latest ?: read_until(r) ?: fallback ?: ts;
    dur_ns gap = sub_saturated(ts, since);
    int64_t count = gap > interval / 100 ? (gap - interval / 100 - 1) / interval + 1 : 0;
    p->unread = (count < LOG_INTERVALS_MAX ? p->unread << count : 0) | low_bits(count) | 1;
    uint64_t recent = low_bits(MAX(LOG_AGE_MAX / interval, 2) + 1);
    p->unread &= recent;
    p->untrusted = count < LOG_INTERVALS_MAX ? p->untrusted << count & recent : 0;
    p->latest = ts;
}

void log_position_mark_read(struct alerting_rule *r, time_ns ts, const struct query_result *result,
                            bool is_untrusted)
{
    struct log_position *p = &r->log_position;
    dur_ns interval = r->rule.group->interval;
    uint64_t bit = UINT64_C(1) << (p->latest - ts) / interval;
    if (result->freshness != DATA_FRESH && p->untrusted == 0 && r->complete_at < p->latest)
        p->untrusted = low_bits(STALE_UNNOTICED / interval + 2);
    bool lacks_data = result->is_partial || result->freshness == DATA_STALE;
    is_untrusted |= lacks_data || result->freshness != DATA_FRESH || (bit > 1 && p->untrusted & 1);
    if (bit == 1 && !lacks_data && (!is_untrusted || ts / interval % RECOVERY_REREAD_EVERY == 0))
        p->unread |= p->untrusted;
    if (is_untrusted)
        p->untrusted |= bit;
    else if (bit == 1)
        p->untrusted = 0;
    p->unread &= ~bit;
    rules_note_alerts_changed(r->rule.shared);
}

time_ns log_position_missed_before(const struct alerting_rule *r, time_ns ts)
{
    const struct log_position *p = &r->log_position;
    dur_ns interval = r->rule.group->interval;
    if (!p->is_needed || !p->unread || p->unread & 1)
        return 0;
    uint64_t earlier = p->unread & ~low_bits((p->latest - ts) / interval + 1);
    return earlier ? sub_saturated(p->latest, mul_saturated(interval, __builtin_ctzll(earlier)))
                   : 0;
}

void log_position_put(const struct alerting_rule *r, struct buf *out)
{
    time_ns until = r->log_position.is_needed ? read_until(r) : 0;
    if (!until)
        return;
    buf_put_u64le(out, key_of(&r->rule));
    buf_put_u64le(out, (uint64_t)until);
    buf_put_u64le(out, (uint64_t)r->rule.group->interval);
}

// Rules with the same name come together, and the one that is furthest behind counts.
void log_position_take(const struct rules_shared *shared, str encoded)
{
    struct cursor c = cursor_from(encoded);
    mono_ns now = env_mono(shared->env);
    struct recent_value item = {.key = cursor_u64le(&c)};
    item.value = (time_ns)cursor_u64le(&c);
    item.until = add_saturated(now + TAKEN_KEPT, (dur_ns)cursor_u64le(&c));
    if (c.failed || !shared->log_positions)
        return;
    const struct recent_value *known = recent_values_find(shared->log_positions, item.key, now);
    if (known && sub_saturated(item.until, known->until) / DUR_SECONDS(1) == 0)
        item.value = MIN(item.value, known->value);
    recent_values_put(shared->log_positions, item, now);
}
