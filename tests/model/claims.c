// SPDX-License-Identifier: Apache-2.0
// Runs notify/delivery/claims.c on three peers that have the same notification to send, in every
// combination of the start times, response times, rejections and faults below.
//
// Checked in each run:
//   - the receiver accepts the notification, and every live peer finishes, before finish_by();
//   - unless a message is lost, live peers never have two requests in flight, and the receiver
//     accepts exactly one.
//
// The test supplies the network, the receiver, the notification log and a minimal delivery loop.
// tests/sim/alertmanager runs the real delivery code.
#include "notify/delivery/claims.h"

#include <stdio.h>

#include "tests/support/fake_env.h"

#define PEERS        3
#define TICK         DUR_MS(10) // also the latency of messages and log entries
#define BACKOFF      DUR_MS(500)
#define PEER_TIMEOUT DUR_SECONDS(15)
#define QUEUE_MAX    16 // messages sent in one tick

static const dur_ns STARTS[] = {0, CLAIM_SPREAD, CLAIM_WINDOW, DUR_SECONDS(2)};
static const dur_ns RESPONSE_TIMES[] = {TICK, CLAIM_LEASE + DUR_SECONDS(1)};
static const int REJECTIONS[] = {0, CLAIM_FAILURES_MAX + 1};
static const struct fault {
    int crash_in_request, lost_message; // counted from 1 over all peers; 0: none
} FAULTS[] = {{0, 0}, {1, 0}, {3, 0}, {0, 1}, {0, 2}, {0, 12}, {1, 1}};

static const str NAMES[PEERS] = {{"a", 1}, {"b", 1}, {"c", 1}};

struct scenario {
    dur_ns starts[PEERS], response_time;
    int rejections;
    struct fault fault;
};

struct peer {
    struct cluster *cluster;
    struct claims claims;
    struct claim claim;
    enum { PEER_WAITING, PEER_SENDING, PEER_FINISHED, PEER_CRASHED } state;
    mono_ns turn_at, wake_at;
};

struct cluster {
    const struct scenario *scenario;
    struct fake_env fake;
    struct peer peers[PEERS];
    struct buf queue[QUEUE_MAX];
    size_t queued;
    int messages, requests, responses, accepted, in_flight, in_flight_max;
    bool is_logged; // all peers have the log entry
};

// ---- the network -------------------------------------------------------------------------------

static size_t count_peers(void *owner, size_t *ret_ahead)
{
    const struct peer *p = owner;
    *ret_ahead = (size_t)(p - p->cluster->peers);
    return PEERS - 1;
}

static void broadcast(void *owner, str message)
{
    const struct peer *p = owner;
    struct cluster *c = p->cluster;
    if (p->state == PEER_CRASHED || ++c->messages == c->scenario->fault.lost_message)
        return;
    assert(c->queued < QUEUE_MAX);
    buf_put(&c->queue[c->queued++], message);
}

static void deliver_messages(struct cluster *c)
{
    for (size_t m = 0; m < c->queued; m++) {
        for (size_t i = 0; i < PEERS; i++) { // the sender ignores its own message
            bool is_valid = claims_receive(&c->peers[i].claims, buf_str(&c->queue[m]), NULL);
            assert(is_valid);
        }
        buf_done(&c->queue[m]);
    }
    c->queued = 0;
    c->is_logged = c->accepted > 0;
}

// ---- a peer ------------------------------------------------------------------------------------

static void on_claim_changed(void *owner)
{
    struct peer *p = owner;
    p->wake_at = p->cluster->fake.mono;
}

static void try_to_send(struct cluster *c, struct peer *p)
{
    p->wake_at =
        claim_must_wait(&p->claim, (struct claim_wait){p->turn_at, p->turn_at + DUR_HOURS(1)});
    if (p->wake_at)
        return;
    dur_ns wait = claim_take(&p->claim);
    p->wake_at = c->fake.mono + (wait ? wait : c->scenario->response_time);
    if (wait)
        return;
    p->state = PEER_SENDING;
    c->in_flight++;
    c->in_flight_max = MAX(c->in_flight_max, c->in_flight);
}

static void finish_request(struct cluster *c, struct peer *p)
{
    c->in_flight--;
    if (++c->requests == c->scenario->fault.crash_in_request) {
        p->state = PEER_CRASHED;
    } else if (++c->responses <= c->scenario->rejections) {
        p->state = PEER_WAITING;
        p->wake_at = p->turn_at = claim_failed(&p->claim, c->fake.mono + BACKOFF);
    } else {
        p->state = PEER_FINISHED;
        c->accepted++;
        claim_delivered(&p->claim);
    }
}

// Returns whether the peer has work left.
static bool step(struct cluster *c, struct peer *p)
{
    bool is_due = c->fake.mono >= p->wake_at;
    if (p->state == PEER_WAITING && c->is_logged) {
        p->state = PEER_FINISHED;
        claim_end(&p->claim);
    } else if (p->state == PEER_WAITING && is_due) {
        try_to_send(c, p);
    } else if (p->state == PEER_SENDING && is_due) {
        finish_request(c, p);
    }
    return p->state == PEER_WAITING || p->state == PEER_SENDING;
}

// ---- runs --------------------------------------------------------------------------------------

// Each request may follow a handover. Each fault may cost one more request and a lease.
static dur_ns finish_by(const struct scenario *s)
{
    int faults = (s->fault.crash_in_request > 0) + (s->fault.lost_message > 0);
    dur_ns request = CLAIM_PASS + CLAIM_WINDOW + s->response_time;
    return (1 + s->rejections + faults) * request + faults * CLAIM_LEASE +
           STARTS[ARRAY_LEN(STARTS) - 1];
}

static void cluster_init(struct cluster *c, const struct scenario *s)
{
    *c = (struct cluster){.scenario = s};
    fake_env_init(&c->fake);
    for (size_t i = 0; i < PEERS; i++) {
        struct peer *p = &c->peers[i];
        p->cluster = c;
        p->wake_at = p->turn_at = c->fake.mono + s->starts[i];
        claims_init(&p->claims, &c->fake.env);
        claims_join(&p->claims, &(struct claims_out){p, count_peers, broadcast}, NAMES[i],
                    PEER_TIMEOUT);
        p->claim = (struct claim){
            .all = &p->claims, .key = 1, .waiter = {.on_done = on_claim_changed, .owner = p}};
    }
}

static void cluster_done(struct cluster *c)
{
    for (size_t i = 0; i < PEERS; i++) {
        claim_end(&c->peers[i].claim);
        claims_done(&c->peers[i].claims);
    }
    for (size_t m = 0; m < c->queued; m++)
        buf_done(&c->queue[m]);
    fake_env_done(&c->fake);
}

// Returns the violated property, or NULL.
static const char *run(const struct scenario *s)
{
    defer(cluster_done) struct cluster c;
    cluster_init(&c, s);
    bool is_busy = true;
    for (dur_ns left = finish_by(s); is_busy && left > 0; left -= TICK) {
        deliver_messages(&c);
        is_busy = false;
        for (size_t i = 0; i < PEERS; i++)
            is_busy |= step(&c, &c.peers[i]);
        fake_env_advance(&c.fake, TICK);
    }
    if (is_busy || c.accepted == 0)
        return "the notification is late";
    if (!s->fault.lost_message && (c.in_flight_max > 1 || c.accepted > 1))
        return "two peers send the notification";
    return NULL;
}

// Reads `number` as digits that each select from one table. False: there is no such scenario.
static bool scenario_at(size_t number, struct scenario *ret)
{
#define SELECT(to, table) ((to) = (table)[number % ARRAY_LEN(table)], number /= ARRAY_LEN(table))
    for (size_t i = 0; i < PEERS; i++)
        SELECT(ret->starts[i], STARTS);
    SELECT(ret->response_time, RESPONSE_TIMES);
    SELECT(ret->rejections, REJECTIONS);
    SELECT(ret->fault, FAULTS);
#undef SELECT
    return number == 0;
}

static int ms(dur_ns d)
{
    return (int)(d / DUR_MS(1));
}

int main(void)
{
    size_t count = 0, failed = 0;
    for (struct scenario s; scenario_at(count, &s); count++) {
        const char *violation = run(&s);
        if (!violation)
            continue;
        failed++;
        printf("%s: starts at %d, %d, %d ms; response after %d ms; %d rejections; "
               "crash in request %d; lost message %d\n",
               violation, ms(s.starts[0]), ms(s.starts[1]), ms(s.starts[2]), ms(s.response_time),
               s.rejections, s.fault.crash_in_request, s.fault.lost_message);
    }
    printf("claims: %zu scenarios, %zu failed\n", count, failed);
    return failed != 0;
}
