// SPDX-License-Identifier: Apache-2.0
// amtool why: shows the server's notification decisions for each group. Only Tocsin records them.
#include "alertmanager/amtool/args.h"
#include "alertmanager/amtool/cells.h"
#include "alertmanager/amtool/client.h"

#define INHIBITED_SHOWN_MAX 10

static struct url_params query_params(struct amtool *t)
{
    struct url_params p = args_filters(t, 1);
    if (t->alerts.receiver.n)
        args_add_param(&p, "receiver", t->alerts.receiver);
    return p;
}

static void put_alert_cell(struct buf *text, const struct output *o, const json *alert)
{
    defer(buf_done) struct buf labels = {0};
    buf_put_alert_labels(&labels, member(alert, "labels"));
    cell_put_data(text, o, buf_str(&labels));
}

static const json *find_inhibitor(const json *alerts, const json *inhibited)
{
    str fingerprint = json_str(json_first(member(member(inhibited, "status"), "inhibitedBy")));
    json_each (alert, alerts) {
        if (str_eq(member_text(alert, "fingerprint"), fingerprint))
            return alert;
    }
    return NULL;
}

// A decision only counts the inhibited alerts, so their inhibitors come from the current alerts.
// The API names an inhibitor by its fingerprint, and has no filter for that.
static bool put_inhibitors(struct client *c, struct output o, struct err *err)
{
    struct amtool *t = c->t;
    t->alerts.inhibited = t->alerts.silenced = true;
    struct client_call suppressed = {.op = CLIENT_GET_ALERTS, .query = cmd_alert_params(t)};
    struct client_call all = {.op = CLIENT_GET_ALERTS};
    if (!client_do(c, &suppressed, err))
        return false;
    defer(buf_done) struct buf text = {0};
    size_t count = 0;
    o.escapes_controls = true;
    buf_put(&text, S("Inhibited Now\tBy\n"));
    json_each (alert, suppressed.value) {
        if (json_count(member(member(alert, "status"), "inhibitedBy")) == 0 ||
            ++count > INHIBITED_SHOWN_MAX)
            continue;
        if (count == 1 && !client_do(c, &all, err))
            return false;
        put_alert_cell(&text, &o, alert);
        buf_put_c(&text, '\t');
        put_alert_cell(&text, &o, find_inhibitor(all.value, alert));
        buf_put_c(&text, '\n');
    }
    if (count > INHIBITED_SHOWN_MAX)
        buf_printf(&text, "… and %zu more\n", count - INHIBITED_SHOWN_MAX);
    if (count > 0) {
        buf_put_c(&t->out, '\n');
        cells_put_wrapped(&t->out, &o, buf_str(&text));
    }
    return true;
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
    output_decisions(&t->out, &o, &groups);
    return o.kind == OUTPUT_JSON || put_inhibitors(&client, o, err);
}
