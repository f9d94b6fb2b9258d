// SPDX-License-Identifier: Apache-2.0
// amtool why: shows the server's answers for the named alerts, and its decisions about their
// groups. Only Tocsin has them.
#include "alertmanager/amtool/args.h"
#include "alertmanager/amtool/cells.h"
#include "alertmanager/amtool/client.h"
#include "alertmanager/amtool/names.h"

static struct url_params query_params(struct amtool *t)
{
    struct url_params p = args_filters(t, 2);
    if (output_of(t).has_names)
        args_add_param(&p, "places", S("true"));
    if (t->alerts.receiver.n)
        args_add_param(&p, "receiver", t->alerts.receiver);
    return p;
}

static void put_alert_cell(struct buf *text, const struct output *o, const json *alert)
{
    defer(buf_done) struct buf labels = {0};
    buf_put_alert_name(&labels, member(alert, "labels"), member(alert, "place"));
    cell_put_data(text, o, buf_str(&labels));
}

static bool is_shared(const json *label, const json *alerts)
{
    json_each (alert, alerts) {
        if (!str_eq(json_str(label), json_str(json_get(member(alert, "labels"), json_key(label)))))
            return false;
    }
    return true;
}

// Leaves out the labels that all alerts share, since the headline has them.
static void put_short_alert_cell(struct buf *text, const struct output *o, const json *alert,
                                 const json *alerts)
{
    if (member(alert, "place")) {
        put_alert_cell(text, o, alert);
        return;
    }
    defer(buf_done) struct buf cell = {0};
    const json *labels = member(alert, "labels"), *name = member(labels, "alertname");
    size_t count = 0;
    buf_put(&cell, json_str(name));
    json_each (v, labels) {
        if (v != name && !is_shared(v, alerts))
            buf_printf(&cell, "%c%.*s=\"%.*s\"", count++ ? ',' : '{', STR(json_key(v)),
                       STR(json_str(v)));
    }
    buf_put(&cell, count ? S("}") : S(""));
    if (cell.n == 0)
        buf_put_alert_labels(&cell, labels);
    cell_put_data(text, o, buf_str(&cell));
}

static void put_time(struct buf *text, const struct output *o, const char *words, const json *v)
{
    if (!v)
        return;
    struct gotime time = model_time(v);
    buf_put(text, str_c(words));
    buf_put_gotime(text, &time, o->date_format);
}

static void put_answer(struct buf *text, const struct output *o, const json *answer)
{
    bool is_sent = str_eq(member_text(answer, "state"), S("sent"));
    cell_put_data(text, o, member_text(answer, "summary"));
    put_time(text, o, " since ", member(answer, "since"));
    put_time(text, o, " until ", member(answer, "until"));
    put_time(text, o, is_sent ? " at " : ", and was last notified at ",
             member(answer, "notifiedAt"));
    buf_put(text, member(answer, "detail") ? S(". ") : S(""));
    cell_put_data(text, o, member_text(answer, "detail"));
    buf_put_c(text, '\n');
}

// Prints the worst alert's first answer as a headline, and then all of them.
static void put_answers(struct buf *out, struct output o, const json *why)
{
    defer(buf_done) struct buf headline = {0}, text = {0};
    const json *alerts = member(why, "alerts");
    o.escapes_controls = true;
    put_alert_cell(&headline, &o, json_first(alerts));
    buf_put(&headline, S(": "));
    put_answer(&headline, &o, json_first(member(json_first(alerts), "destinations")));
    json_each (peer, member(why, "unresponsivePeers")) {
        buf_put(&headline, S("No response from "));
        cell_put_data(&headline, &o, json_str(peer));
        buf_put(&headline, S(", whose failed attempts are not known.\n"));
    }
    cells_put_wrapped(out, &o, buf_str(&headline));
    buf_put(&text, S("Alert\tIntegration\tAnswer\n"));
    json_each (alert, alerts) {
        json_each (answer, member(alert, "destinations")) {
            if (o.kind == OUTPUT_EXTENDED)
                put_alert_cell(&text, &o, alert);
            else if (answer == json_first(member(alert, "destinations")))
                put_short_alert_cell(&text, &o, alert, alerts);
            buf_put_c(&text, '\t');
            cell_put(&text, &o, member_text(answer, "integration"));
            put_answer(&text, &o, answer);
        }
    }
    double more = json_number(member(why, "total")) - (double)json_count(alerts);
    if (more > 0)
        buf_printf(&text, "… and %.0f more, none in a worse state\n", more);
    buf_put_c(out, '\n');
    cells_put_wrapped(out, &o, buf_str(&text));
}

static bool is_in_group(const json *alert, const json *group)
{
    json_each (label, member(group, "labels")) {
        if (!str_eq(json_str(label), json_str(json_get(member(alert, "labels"), json_key(label)))))
            return false;
    }
    json_each (answer, member(alert, "destinations")) {
        if (str_eq(member_text(answer, "receiver"), member_text(group, "receiver")))
            return true;
    }
    return false;
}

static void keep_groups_of(struct json_list *groups, const json *alerts)
{
    size_t kept = 0;
    for (size_t i = 0; i < groups->count; i++) {
        const json *alert = json_first(alerts);
        while (alert && !is_in_group(alert, groups->items[i]))
            alert = json_next(alert);
        if (alert)
            groups->items[kept++] = groups->items[i];
    }
    groups->count = kept;
}

static void put_why(struct amtool *t, const json *why, struct json_list groups)
{
    struct output o = output_of(t);
    const json *alerts = member(why, "alerts");
    if (json_count(alerts) > 0)
        put_answers(&t->out, o, why);
    else
        buf_printf(&t->out,
                   "Unknown: this peer has no such alert%s.\n"
                   "`amtool history` has the alerts that resolved a while ago.\n",
                   t->alerts.receiver.n ? " for that receiver" : "");
    if (t->args.count > 0)
        keep_groups_of(&groups, alerts);
    if (groups.count > 0) {
        buf_put_c(&t->out, '\n');
        output_decisions(&t->out, &o, &groups);
    }
}

bool cmd_why(struct amtool *t, struct err *err)
{
    struct client client;
    if (!args_complete(t, &t->args, err))
        return false;
    struct client_call call = {.op = CLIENT_GET_DECISIONS, .query = query_params(t)};
    if (!client_open(&client, t, err))
        return false;
    if (!client_do(&client, &call, err)) {
        if (call.err.code == ERR_NOT_FOUND)
            err_set(err, ERR_UNSUPPORTED, "this Alertmanager does not say what it has decided");
        return false;
    }
    struct output o = output_of(t);
    struct json_list groups = json_list_of(call.value, &t->mem);
    struct client_call why = {.op = CLIENT_GET_WHY, .query = call.query};
    if (o.kind != OUTPUT_JSON && !client_do(&client, &why, err))
        return false;
    if (why.value)
        put_why(t, why.value, groups);
    else
        output_decisions(&t->out, &o, &groups);
    return true;
}
