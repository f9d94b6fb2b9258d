// SPDX-License-Identifier: Apache-2.0
// amtool why: shows the server's notification decisions for each group. Only Tocsin records them.
#include "alertmanager/amtool/args.h"
#include "alertmanager/amtool/client.h"
#include "alertmanager/amtool/output.h"

static struct url_params query_params(struct amtool *t)
{
    struct url_params p = args_filters(t, 1);
    if (t->alerts.receiver.n)
        args_add_param(&p, "receiver", t->alerts.receiver);
    return p;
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
    return true;
}
