// SPDX-License-Identifier: Apache-2.0
// The webhook server behind all destinations. It records every request.
#include "base/text/json.h"
#include "tests/sim/alertmanager/run.h"

static size_t peer_at(const struct run *run, const struct addr *from)
{
    for (size_t i = 0; i < run->plan.peer_count; i++) {
        struct addr addr = sim_node_addr(run->peers[i].machine, from->port);
        if (addr_eq(&addr, from))
            return i;
    }
    panic("a notification comes from no peer");
}

static size_t read_index(str text, str prefix, size_t count)
{
    uint64_t index;
    if (!str_starts(text, prefix) || !str_to_u64(str_skip(text, prefix.n), &index) ||
        index >= count)
        panic("a notification has the unknown name \"%.*s\"", STR(text));
    return index;
}

// Senders number the episodes in an annotation, because startsAt does not identify one.
size_t run_identify_alert(const struct run *run, const json *alert, size_t *ret_episode)
{
    str instance = json_str(json_get(json_get(alert, S("labels")), S("instance")));
    str episode = json_str(json_get(json_get(alert, S("annotations")), S("episode")));
    size_t index = read_index(instance, S("a"), run->plan.alert_count);
    *ret_episode = read_index(episode, S("e"), run->plan.alerts[index].episode_count);
    return index;
}

static void read_alert(struct run *run, const json *alert, struct notification *n)
{
    size_t episode, index = run_identify_alert(run, alert, &episode);
    if (n->alerts[index].status != NOT_LISTED)
        panic("a notification lists a%zu twice", index);
    n->alerts[index] = (struct mention){
        .status =
            str_eq(json_str(json_get(alert, S("status"))), S("firing")) ? AS_FIRING : AS_RESOLVED,
        .episode = episode,
        .starts_at = arena_str(&run->mem, json_str(json_get(alert, S("startsAt")))),
    };
}

static struct notification *read_request(struct run *run, const struct http_exchange *x)
{
    defer(arena_done) struct arena scratch = {0};
    struct err err = ERR_INIT;
    const json *body = json_parse(x->body, false, &scratch, &err);
    if (!body)
        panic("a notification is not JSON: %.*s", STR(err_str(&err)));
    str key = http_header_find(x->headers, x->header_count, S("Idempotency-Key"));
    struct notification *n = arena_new(&run->mem, struct notification);
    *n = (struct notification){
        .at = sim_now(run->world),
        .peer = peer_at(run, &x->peer),
        .destination = read_index(x->path, S("/d"), SETUP_WEBHOOKS_MAX),
        .group_key = arena_str(&run->mem, json_str(json_get(body, S("groupKey")))),
        .idempotency_key = arena_str(&run->mem, key),
    };
    json_each (alert, json_get(body, S("alerts")))
        read_alert(run, alert, n);
    return n;
}

static bool suffers(const struct history *h, const struct notification *n, enum fault_kind kind)
{
    history_each_fault (f, h) {
        if (f->kind == kind && period_has(f->period, n->at) && mask_has(f->peers, n->peer) &&
            mask_has(f->destinations, n->destination))
            return true;
    }
    return false;
}

static void on_request(void *owner, const struct http_exchange *x, struct sim_http_answer *answer)
{
    struct run *run = owner;
    struct history *h = &run->history;
    struct notification *n = read_request(run, x);
    answer->delay = (dur_ns)sim_random_below(run->world, (uint64_t)run->plan.response_time_max + 1);
    n->answered_at = n->at + answer->delay;
    if (suffers(h, n, FAULT_REJECTING)) {
        n->response = GOT_503;
        answer->status = 503;
    } else if (suffers(h, n, FAULT_NO_RESPONSE)) {
        n->response = GOT_NOTHING;
        answer->fate = SIM_HTTP_NEVER;
    }
    *(h->last ? &h->last->next : &h->first) = n;
    h->last = n;
    h->notification_count++;
}

void run_add_receiver(struct run *run)
{
    run->receiver =
        sim_http_service(run->world, "receiver", RECEIVER_IP, RECEIVER_PORT, on_request, run);
}
