// SPDX-License-Identifier: Apache-2.0
// The tables of amtool history. The members of each kind of event are listed in
// docs/reference/openapi/alertmanager.yaml, under HistoryEvent.
#include "alertmanager/amtool/cells.h"
#include "alertmanager/amtool/names.h"
#include "alertmanager/config/overlay_silence.h"
#include "base/core/strings/controls.h"
#include "base/model/annotations.h"

// The last column of an event: its subject, a colon, and clauses separated by semicolons. It is not
// aligned, so one long label or error does not widen the other lines.
struct details {
    struct buf text; // unescaped; control codes are escaped when it goes into the table
    const struct output *o;
    const json *event;
    const char *separator; // goes before the next clause
};

// ---- clauses -----------------------------------------------------------------------------------

static struct buf *begin_clause(struct details *d, const char *words)
{
    buf_printf(&d->text, "%s%s", d->text.n ? d->separator : "", words);
    d->separator = "; ";
    return &d->text;
}

// The add_ functions add no clause if the event lacks the member.
static void add_text(struct details *d, const char *words, const char *name)
{
    str text = member_text(d->event, name);
    if (text.n)
        buf_put(begin_clause(d, words), text);
}

static void add_labels(struct details *d, const char *words, const json *labels)
{
    if (json_count(labels) > 0)
        buf_put_alert_labels(begin_clause(d, words), labels);
}

static void add_count(struct details *d, const char *name)
{
    double count = json_number(member(d->event, name));
    if (count >= 1)
        buf_printf(begin_clause(d, ""), "%.0f %s", count, name);
}

static void add_time(struct details *d, const char *words, const char *name)
{
    struct gotime time = model_time(member(d->event, name));
    if (!gotime_is_zero(&time))
        buf_put_gotime(begin_clause(d, words), &time, d->o->date_format);
}

static void put_seconds(struct buf *text, dur_ns duration)
{
    buf_put_dur_prometheus(text, MAX(duration, 0) / DUR_SECONDS(1) * DUR_SECONDS(1));
}

static void add_duration(struct details *d, const char *words, const char *from_name,
                         const char *to_name)
{
    struct gotime from = model_time(member(d->event, from_name));
    struct gotime to = model_time(member(d->event, to_name));
    if (!gotime_is_zero(&from) && !gotime_is_zero(&to))
        put_seconds(begin_clause(d, words), gotime_sub(&to, &from));
}

static void add_author(struct details *d)
{
    const json *entry = member(d->event, "overlay");
    struct gotime end = model_time(member(d->event, "endsAt")),
                  no_end = gotime_from_ns(OVERLAY_SILENCE_NO_END);
    if (entry)
        buf_printf(begin_clause(d, "by "), "%.*s in %.*s", STR(member_text(entry, "name")),
                   STR(member_text(entry, "file")));
    else
        add_text(d, "by ", "createdBy");
    if (!str_eq(member_text(d->event, "user"), member_text(d->event, "createdBy")))
        add_text(d, "authenticated as ", "user");
    if (gotime_cmp(&end, &no_end) == 0)
        begin_clause(d, "no end");
    else
        add_time(d, "until ", "endsAt");
    add_text(d, "comment: ", "comment");
}

static bool has_outcome(const struct details *d, const char *outcome)
{
    return str_eq(member_text(d->event, "outcome"), str_c(outcome));
}

// ---- the kinds of event ------------------------------------------------------------------------

static void describe_firing(struct details *d)
{
    const json *annotations = member(d->event, "annotations");
    str summary = json_str(json_get(annotations, S("summary")));
    if (d->o->kind == OUTPUT_EXTENDED) {
        add_labels(d, "annotations ", annotations);
        add_text(d, "source ", "generatorURL");
    } else if (summary.n) {
        buf_put(begin_clause(d, ""), summary);
    }
    if (has_outcome(d, "firing"))
        begin_clause(d, "still firing");
    else if (has_outcome(d, "unknown"))
        begin_clause(d, "no end is recorded");
    else
        add_duration(d, has_outcome(d, "expired") ? "expired after " : "resolved after ", "time",
                     "resolvedAt");
}

static void describe_resolved(struct details *d)
{
    add_duration(d, "fired here for ", "firedAt", "time");
    str value = json_str(json_get(member(d->event, "annotations"), S(RECOVERY_VALUE_ANNOTATION)));
    if (value.n)
        buf_put(begin_clause(d, "value at recovery "), value);
    if (has_outcome(d, "expired"))
        begin_clause(d, "expired without a resolution from its sender");
}

static void describe_muted(struct details *d)
{
    add_text(d, "", "cause");
    const json *source = member(d->event, "inhibitedBy");
    if (d->o->has_names && source)
        buf_put_name_of_labels(begin_clause(d, "by "), source);
    else
        add_labels(d, "by ", source);
    add_text(d, "", "timeIntervals");
    add_author(d);
}

// Lists the individual alerts, because the subject shows only the labels that they share.
static void add_alerts(struct details *d)
{
    const json *alerts = member(d->event, "alerts");
    if (d->o->kind != OUTPUT_EXTENDED || json_count(alerts) < 2)
        return;
    json_each (alert, alerts)
        add_labels(d, str_eq(member_text(alert, "status"), S("resolved")) ? "resolved " : "firing ",
                   member(alert, "labels"));
}

// An escalation or a fallback is the first notification only of its own receiver.
static void add_role_and_cause(struct details *d)
{
    str role = member_text(d->event, "role");
    bool is_direct = role.n == 0 || str_eq(role, S("direct"));
    if (!is_direct)
        add_text(d, "", "role");
    if (is_direct || !str_eq(member_text(d->event, "cause"), S("first notification")))
        add_text(d, "", "cause");
}

static void describe_delivered(struct details *d)
{
    if (has_outcome(d, "not sent"))
        begin_clause(d, "SHADOW, NOT SENT");
    add_count(d, "firing");
    add_count(d, "resolved");
    double unlisted = json_number(member(d->event, "unlisted"));
    if (unlisted > 0)
        buf_printf(begin_clause(d, ""), "%.0f of them only counted", unlisted);
    add_role_and_cause(d);
    double attempts = json_number(member(d->event, "attempts"));
    if (attempts > 1) // the count begins again with each flush, and so with a restart
        buf_printf(begin_clause(d, ""), "%.0f attempts in its last flush", attempts);
    add_alerts(d);
}

static void describe_failed(struct details *d)
{
    double omitted = json_number(member(d->event, "omitted"));
    if (member(d->event, "deliveredAt"))
        add_duration(d, "delivered after ", "time", "deliveredAt");
    else if (omitted > 0)
        buf_printf(begin_clause(d, "THE NEXT DELIVERY LACKED "),
                   "the update about %.0f of these alerts", omitted);
    else // Without a response, the notification may still have arrived.
        begin_clause(d, has_outcome(d, "no response") ? "DELIVERY UNKNOWN" : "NOT DELIVERED");
    describe_delivered(d);
    add_text(d, "error: ", "error");
}

static void describe_action(struct details *d)
{
    add_text(d, "", "outcome");
    struct gotime made = model_time(member(d->event, "time")),
                  start = model_time(member(d->event, "startsAt"));
    if (gotime_sub(&start, &made) > DUR_SECONDS(1))
        add_time(d, "from ", "startsAt");
    add_author(d);
}

// The event of an expiry has the silence's author. Only `user`, if it is known, has expired it.
static void describe_silence(struct details *d)
{
    if (!has_outcome(d, "expired")) {
        describe_action(d);
        return;
    }
    add_text(d, "", "outcome");
    add_text(d, "by ", "user");
    add_text(d, "created by ", "createdBy");
    add_text(d, "comment: ", "comment");
}

static void describe_gap(struct details *d)
{
    add_time(d, "events may be missing since ", "since");
    add_text(d, "peer ", "peer");
    add_text(d, "", "cause");
    add_count(d, "lost");
}

struct kind {
    const char *name;
    void (*describe)(struct details *);
    enum paint paint;
};

// The last entry is also used for unknown kinds, which a later release may add.
static const struct kind KINDS[] = {
    {"firing", describe_firing, PAINT_YELLOW}, {"resolved", describe_resolved, PAINT_NONE},
    {"muted", describe_muted, PAINT_DIM},      {"delivered", describe_delivered, PAINT_GREEN},
    {"failed", describe_failed, PAINT_RED},    {"gap", describe_gap, PAINT_RED},
    {"silence", describe_silence, PAINT_NONE}, {"acknowledgement", describe_action, PAINT_NONE},
};

// ---- the tables --------------------------------------------------------------------------------

static void put_details(struct buf *text, const struct output *o, const json *event,
                        const struct kind *kind)
{
    struct details d = {.o = o, .event = event, .separator = ": "};
    buf_put(&d.text, member_text(event, "matchers"));
    const json *place =
        member(event, "place") ?: member(json_first(member(event, "alerts")), "place");
    if (d.text.n == 0)
        buf_put_alert_name(&d.text, member(event, "labels"), place);
    kind->describe(&d);
    cell_put_data(text, o, buf_str(&d.text));
    buf_done(&d.text);
}

static void put_event_row(struct buf *text, const struct output *o, const json *event)
{
    str name = member_text(event, "kind"), id = member_text(event, "id");
    str integration = member_text(event, "integration");
    const struct kind *kind = KINDS;
    while (kind + 1 < KINDS + ARRAY_LEN(KINDS) && !str_eq(name, str_c(kind->name)))
        kind++;
    cell_put_time(text, o, event, "time");
    size_t from = text->n;
    cell_put(text, o, name);
    cell_paint(text, o, from, kind->paint);
    cell_put_data(text, o, member_text(event, "receiver"));
    buf_put(text, integration.n ? S("/") : S(""));
    cell_put(text, o, integration);
    if (o->kind == OUTPUT_EXTENDED) {
        cell_put(text, o, member_text(event, "peer"));
        cell_put(text, o, id.n ? id : member_text(event, "fingerprint"));
    }
    put_details(text, o, event, kind);
    buf_put_c(text, '\n');
}

void output_events(struct buf *out, struct output o, const struct json_list *events)
{
    if (o.kind == OUTPUT_JSON) {
        cells_put_json_list(out, events);
        return;
    }
    defer(buf_done) struct buf text = {0};
    o.escapes_controls = true;
    buf_put(&text, o.kind == OUTPUT_EXTENDED ? S("Time\tEvent\tReceiver\tPeer\tID\tDetails\n")
                                             : S("Time\tEvent\tReceiver\tDetails\n"));
    for (size_t i = 0; i < events->count; i++)
        put_event_row(&text, &o, events->items[i]);
    cells_put_wrapped(out, &o, buf_str(&text));
}

// These two append a cell. It is "-" if the server has left the figure out.
static void put_count_cell(struct buf *text, const json *row, const char *name)
{
    if (member(row, name))
        buf_printf(text, "\t%.0f", json_number(member(row, name)));
    else
        buf_put(text, S("\t-"));
}

static void put_seconds_cell(struct buf *text, const json *row, const char *name)
{
    double seconds = json_number(member(row, name));
    buf_put_c(text, '\t');
    if (member(row, name))
        put_seconds(text,
                    seconds > 0 ? DUR_SECONDS(MIN(seconds, dur_to_seconds(TIME_MAX) - 1)) : 0);
    else
        buf_put_c(text, '-');
}

static void put_noisiest(struct buf *out, const struct output *o, const json *list, bool is_alerts)
{
    defer(buf_done) struct buf text = {0};
    buf_put(&text, is_alerts ? S("Alertname\tEpisodes\tFired For") : S("Receiver"));
    buf_put(&text,
            S("\tDelivered\tFailed\tPages\tRepeats\tNight\tAcked\tTime To Ack\tEscalations\n"));
    json_each (v, list) {
        cell_put_data(&text, o, member_text(v, "name"));
        if (is_alerts) {
            put_count_cell(&text, v, "episodes");
            put_seconds_cell(&text, v, "firingSeconds");
        }
        put_count_cell(&text, v, "delivered");
        put_count_cell(&text, v, "failed");
        put_count_cell(&text, v, "pages");
        put_count_cell(&text, v, "repeats");
        put_count_cell(&text, v, "nightPages");
        put_count_cell(&text, v, "acknowledged");
        if (member(v, "acknowledgeable"))
            buf_printf(&text, "/%.0f", json_number(member(v, "acknowledgeable")));
        put_seconds_cell(&text, v, "medianAckSeconds");
        put_count_cell(&text, v, "escalations");
        buf_put_c(&text, '\n');
    }
    cells_put_table(out, o, buf_str(&text));
}

void output_summary(struct buf *out, struct output o, const json *summary, str zone)
{
    if (o.kind == OUTPUT_JSON) {
        cells_put_json(out, summary);
        return;
    }
    o.escapes_controls = true;
    put_noisiest(out, &o, member(summary, "alerts"), true);
    buf_put_c(out, '\n');
    put_noisiest(out, &o, member(summary, "receivers"), false);
    buf_put_c(out, '\n');
    output_summary_notes(out, summary, zone);
}

void output_summary_notes(struct buf *out, const json *summary, str zone)
{
    buf_printf(out, "Night is from 22:00 to 08:00 in local time (%.*s).\n", STR(zone));
    json_each (v, member(summary, "heartbeats")) {
        double count = json_number(member(v, "repeats"));
        buf_printf(out, "Left out: %.0f %s of ", count, count == 1 ? "repeat" : "repeats");
        buf_put_without_controls(out, member_text(v, "name"), CONTROLS_ONE_LINE);
        buf_put(out, S(".\n"));
    }
}
