// SPDX-License-Identifier: Apache-2.0
// amtool history query, history summary.
#include "alertmanager/amtool/args.h"
#include "alertmanager/amtool/client.h"
#include "alertmanager/amtool/local_time.h"
#include "alertmanager/amtool/output.h"
#include "alertmanager/history/history_query.h"
#include "base/core/strings/controls.h"

#define RANGE_DEFAULT DUR_DAYS(1)
#define FIXED_PARAMS  8 // from, to, receiver, the kind "gap", limit, cursor, places, heartbeats
#define OFFSETS_SPAN  DUR_DAYS(3660) // the longest range for which changes of the clocks are sent

struct history_request {
    struct client client;
    struct url_params query;
    time_ns from, to;
    double heartbeat_count; // how many the server has left out of the pages
};

// ---- the request -------------------------------------------------------------------------------

static str time_text(time_ns time, struct arena *mem)
{
    struct buf text = {.mem = mem};
    buf_put_time(&text, time, 0, FRACTION_SHORTEST);
    return buf_str(&text);
}

bool cmd_history_time(struct amtool *t, const char *flag, str text, time_ns now, time_ns *ret,
                      struct err *err)
{
    struct zoned_time time;
    dur_ns ago, clock;
    if (text.n == 0 || local_time_parse_day(t, text, now, ret))
        return true;
    if (time_parse_rfc3339(text, &time))
        *ret = time.t;
    else if (local_time_parse_clock(t, text, &clock))
        *ret = local_time_latest(t->env, clock, now);
    else if (dur_parse_prometheus(text, &ago, NULL))
        *ret = sub_saturated(now, ago);
    else
        return err_set(err, ERR_SYNTAX,
                       "invalid --%s \"%.*s\": expected a time such as 02:00, yesterday 22:00, "
                       "2026-03-01 or 2026-03-01T02:00:00Z, or a duration such as 90m",
                       flag, STR(text));
    return true;
}

// The times are sent as absolute times, so that all pages cover the same range. Without --to the
// range has no end, since the server's clock may be ahead.
static bool history_request_open(struct history_request *q, struct amtool *t, struct err *err)
{
    time_ns now = env_now(t->env), to = now;
    if (!args_complete(t, &t->args, err) ||
        !cmd_history_time(t, "to", t->history.to, now, &to, err))
        return false;
    *q = (struct history_request){.client.t = t,
                                  .query = args_filters(t, FIXED_PARAMS + t->history.kinds.count),
                                  .from = sub_saturated(to, RANGE_DEFAULT)};
    if (!cmd_history_time(t, "from", t->history.from, now, &q->from, err))
        return false;
    dur_ns clock; // at 03:00, the range from 02:00 to 04:00 ends in the future
    bool is_local = local_time_parse_clock(t, t->history.from, &clock) ||
                    local_time_parse_day(t, t->history.from, now, &q->from);
    if (is_local && local_time_parse_clock(t, t->history.to, &clock))
        to = local_time_latest(t->env, clock, q->from + DUR_DAYS(1));
    if (q->from >= to)
        return err_set(err, ERR_INVALID, "--from must be before %s",
                       t->history.to.n ? "--to" : "now");
    q->to = MIN(to, now);
    args_add_param(&q->query, "from", time_text(q->from, &t->mem));
    if (t->history.to.n)
        args_add_param(&q->query, "to", time_text(to, &t->mem));
    if (t->history.receiver.n)
        args_add_param(&q->query, "receiver", t->history.receiver);
    return client_open(&q->client, t, err);
}

// ---- warnings about incomplete results ----------------------------------------------------------

static void warn_with(struct amtool *t, const char *sentence, str data)
{
    buf_printf(&t->notes, "Warning: %s: ", sentence);
    buf_put_without_controls(&t->notes, data, CONTROLS_ONE_LINE);
    buf_put_c(&t->notes, '\n');
}

void cmd_history_warn(struct amtool *t, time_ns from, double gap_count, const json *status)
{
    struct gotime pruned = model_time(member(status, "prunedUntil")), start = gotime_from_ns(from);
    str error = member_text(status, "writeError");
    if (gap_count > 0)
        buf_printf(&t->notes,
                   "Warning: this range has %.0f %s in which events may have been lost.\n",
                   gap_count, gap_count == 1 ? "gap" : "gaps");
    if (gotime_cmp(&start, &pruned) < 0) {
        buf_put(&t->notes, S("Warning: the history does not keep events from before "));
        buf_put_gotime(&t->notes, &pruned, t->date_format);
        buf_put(&t->notes, S(".\n"));
    }
    if (error.n)
        warn_with(t, "recent events are missing, because the history cannot be written", error);
    json_each (peer, member(status, "unsharedPeers"))
        warn_with(t, "only successful notifications are known of a peer that shares no history",
                  json_str(peer));
}

// ---- the commands ------------------------------------------------------------------------------

// Appends the events as pointers, newest first. *ret_last is the last response.
static bool fetch_pages(struct history_request *q, struct buf *events, const json **ret_last,
                        struct err *err)
{
    struct amtool *t = q->client.t;
    uint64_t left = t->history.limit ? t->history.limit : UINT64_MAX;
    str cursor = S("");
    do {
        struct client_call call = {.op = CLIENT_GET_HISTORY, .query = q->query};
        args_add_param(
            &call.query, "limit",
            arena_printf(&t->mem, "%d", (int)MIN(left, (uint64_t)HISTORY_PAGE_EVENTS_MAX)));
        if (cursor.n)
            args_add_param(&call.query, "cursor", cursor);
        if (!client_do(&q->client, &call, err))
            return false;
        const json *page = member(call.value, "events");
        json_each (event, page)
            buf_put(events, str_from(&event, sizeof(const json *)));
        left -= MIN(left, (uint64_t)json_count(page));
        q->heartbeat_count += json_number(member(call.value, "heartbeatsLeftOut"));
        cursor = member_text(call.value, "next");
        *ret_last = call.value;
    } while (cursor.n && left > 0);
    return true;
}

bool cmd_history_query(struct amtool *t, struct err *err)
{
    struct history_request q;
    defer(buf_done) struct buf fetched = {0};
    const json *last = NULL;
    if (!history_request_open(&q, t, err))
        return false;
    for (size_t i = 0; i < t->history.kinds.count; i++)
        args_add_param(&q.query, "kind", t->history.kinds.items[i]);
    if (t->history.kinds.count > 0)
        args_add_param(&q.query, "kind", S("gap"));
    if (output_of(t).has_names)
        args_add_param(&q.query, "places", S("true"));
    args_add_param(&q.query, "heartbeats", S("false"));
    if (!fetch_pages(&q, &fetched, &last, err))
        return false;

    size_t count = fetched.n / sizeof(const json *), gap_count = 0;
    struct json_list events = {arena_array(&t->mem, const json *, count), count};
    for (size_t i = 0; i < count; i++) {
        events.items[i] = ((const json **)fetched.p)[count - 1 - i];
        gap_count += str_eq(member_text(events.items[i], "kind"), S("gap"));
    }
    output_events(&t->out, output_of(t), &events);
    if (q.heartbeat_count > 0)
        buf_printf(&t->notes,
                   "Left out: %.0f %s. To list heartbeats, name their alert or receiver.\n",
                   q.heartbeat_count,
                   q.heartbeat_count == 1 ? "repeat of a heartbeat" : "repeats of heartbeats");
    if (member_text(last, "next").n)
        buf_printf(&t->notes, "Warning: older events are not shown; --limit is %zu.\n", count);
    cmd_history_warn(t, q.from, (double)gap_count, member(last, "status"));
    return true;
}

static void put_offset_name(struct buf *out, int32_t east_s)
{
    int minutes = abs(east_s) / 60;
    buf_printf(out, "UTC%c%02d:%02d", east_s < 0 ? '-' : '+', minutes / 60, minutes % 60);
}

// Sends the local time zone as its offsets from UTC, since it may have no name that the server
// knows. Returns the offsets in words.
static str add_offsets(struct history_request *q)
{
    struct amtool *t = q->client.t;
    struct buf param = {.mem = &t->mem}, words = {.mem = &t->mem};
    time_ns at = MAX(q->from, sub_saturated(q->to, OFFSETS_SPAN));
    at = MAX(at, 0) / DUR_SECONDS(1) * DUR_SECONDS(1);
    int32_t east_s = env_utc_offset_s(t->env, at);
    buf_printf(&param, "%d", east_s);
    put_offset_name(&words, east_s);
    while (at < q->to) {
        dur_ns step = DUR_SECONDS(1 << 18); // three days; it is halved to find a change
        while (step > DUR_SECONDS(1) && env_utc_offset_s(t->env, at + step) != east_s)
            step /= 2;
        at += step;
        if (at >= q->to || env_utc_offset_s(t->env, at) == east_s)
            continue;
        east_s = env_utc_offset_s(t->env, at);
        buf_printf(&param, ",%d@%lld", east_s, (long long)(at / DUR_SECONDS(1)));
        buf_put(&words, S(", then "));
        put_offset_name(&words, east_s);
    }
    args_add_param(&q->query, "utcOffsets", buf_str(&param));
    return buf_str(&words);
}

static void warn_of_summary(struct amtool *t, time_ns from, const json *summary)
{
    const json *status = member(summary, "status");
    struct gotime start = gotime_from_ns(from), pruned = model_time(member(status, "prunedUntil"));
    struct gotime oldest = model_time(member(summary, "oldestEventAt"));
    cmd_history_warn(t, from, json_number(member(summary, "gaps")), status);
    // The history may be younger than the range, or may have had a shorter retention.
    if (gotime_cmp(&start, &oldest) < 0 && gotime_cmp(&start, &pruned) >= 0) {
        buf_put(&t->notes, S("Warning: the range may be incomplete; the oldest event is from "));
        buf_put_gotime(&t->notes, &oldest, t->date_format);
        buf_put(&t->notes, S(".\n"));
    }
    if (json_bool(member(summary, "truncated")))
        buf_put(&t->notes,
                S("Warning: this range has too many names or pages to count exactly.\n"));
}

bool cmd_history_summary(struct amtool *t, struct err *err)
{
    struct history_request q;
    if (!history_request_open(&q, t, err))
        return false;
    str zone = add_offsets(&q);
    args_add_param(&q.query, "top",
                   arena_printf(&t->mem, "%llu", (unsigned long long)t->history.top));
    if (t->history.csv.n)
        args_add_param(&q.query, "csv", t->history.csv);
    struct client_call call = {.op = CLIENT_GET_SUMMARY, .query = q.query};
    if (!client_do(&q.client, &call, err))
        return false;
    if (t->history.csv.n) {
        str csv = member_text(call.value, "csv");
        if (csv.n == 0)
            return err_set(err, ERR_UNSUPPORTED, "this server is too old for --csv");
        t->style = STYLE_TEXT;
        buf_put(&t->out, csv);
        output_summary_notes(&t->notes, call.value, zone);
    } else {
        output_summary(&t->out, output_of(t), call.value, zone);
        if (json_bool(member(call.value, "hasMoreNames")))
            buf_printf(&t->notes, "Each list has only its first %llu names. --csv prints all.\n",
                       (unsigned long long)t->history.top);
    }
    warn_of_summary(t, q.from, call.value);
    return true;
}
