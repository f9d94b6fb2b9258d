// SPDX-License-Identifier: Apache-2.0
// What ends an acknowledgement in a cluster. dialogues/acknowledgements.txt has a single peer.
#include "tests/unit/alertmanager/dispatch_world.h"

struct peer {
    struct acks *acks;
    struct buf sent;
};

static void on_broadcast(void *owner, str records)
{
    buf_put(&((struct peer *)owner)->sent, records);
}

static void on_stored(UNUSED void *owner, const struct err *err)
{
    check_err(err, "");
}

static void on_return(void *owner, const struct alert *known, const struct alert *a)
{
    acks_follow_return(owner, known, a);
}

static const struct alert *the_alert(const struct world *w)
{
    return alerts_next(w->alerts, &(size_t){0});
}

static void exchange(struct world *w, struct peer peers[2])
{
    size_t changed;
    fake_env_settle(&w->fake);
    for (size_t i = 0; i < 2; i++)
        assert_true(acks_merge(peers[1 - i].acks, buf_str(&peers[i].sent), &changed, NULL));
}

// Both peers have the acknowledgement of an alert that expires at second 10. The world is the
// first.
static void begin(struct world *w, struct peer peers[2])
{
    world_init(w);
    for (struct peer *p = peers; p < peers + 2; p++) {
        const struct acks_options options = {.env = &w->fake.env,
                                             .labels = &w->labels,
                                             .out = {.broadcast = on_broadcast, .owner = p}};
        *p = (struct peer){.acks = acks_new(&options, NULL, NULL)};
    }
    w->options.acks = peers[0].acks;
    alerts_on_return(w->alerts, on_return, peers[0].acks);
    reload(w);
    put(w, "n=1", 0, 10);
    const struct ack_request request = {.alerts = &(struct ack_subject){.alert = the_alert(w)},
                                        .alert_count = 1,
                                        .id = S("id"),
                                        .ends_at = w->epoch + DUR_HOURS(1)};
    assert_true(acks_add(peers[0].acks, &request, on_stored, NULL, NULL));
    exchange(w, peers);
}

static void end_with(struct world *w, struct peer peers[2], bool is_covered)
{
    exchange(w, peers);
    for (struct peer *p = peers; p < peers + 2; p++) {
        assert_int_equal(acks_covering(p->acks, the_alert(w), w->fake.now) != NULL, is_covered);
        acks_close(p->acks, on_stored, NULL);
        fake_env_settle(&w->fake);
        acks_free(p->acks);
        buf_done(&p->sent);
    }
    world_done(w);
}

static void an_expiry_counts_only_while_all_peers_are_reachable(UNUSED void **state)
{
    const struct {
        double returns_with_start;
        enum peers_reach reach;
        bool is_covered;
    } cases[] = {{0, REACH_ALL, false}, {0, REACH_SOME, true}, {120, REACH_SOME, false}};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct world w;
        struct peer peers[2];
        begin(&w, peers);
        run_until(&w, 5);
        w.fails_until = TIME_MAX; // so every later flush sees the expiry again
        alerts_set_reach(w.alerts, cases[i].reach);
        run_until(&w, 100);
        alerts_set_reach(w.alerts, REACH_ALL);
        run_until(&w, 120);
        put(&w, "n=1", cases[i].returns_with_start, 1000);
        end_with(&w, peers, cases[i].is_covered);
    }
}

static void a_posted_resolution_counts_beside_an_unreachable_peer(UNUSED void **state)
{
    struct world w;
    struct peer peers[2];
    begin(&w, peers);
    alerts_set_reach(w.alerts, REACH_SOME);
    run_until(&w, 5);
    put(&w, "n=1", 0, 5);
    run_until(&w, 7);
    put(&w, "n=1", 0, 1000);
    end_with(&w, peers, false);
}

// A peer whose sender has reported the alert throughout overrules the resolution.
static void merge_unbroken_copy(struct world *w)
{
    struct alert_merge_state state = alerts_merge_state_of(w->alerts, the_alert(w));
    state.version++;
    state.phase = PHASE_FIRING;
    struct alert *copy = alert_copy(the_alert(w));
    copy->is_replica = true;
    copy->updated_at = w->fake.now;
    copy->ends_at.t = w->fake.now + DUR_HOURS(1);
    alert_set_changed_at(copy, w->epoch);
    enum replica_effect effect;
    assert_true(alerts_merge(w->alerts, copy, &state, true, &effect));
    assert_int_equal(effect, REPLICA_TAKEN);
}

static void an_isolated_peer_that_notifies_nobody_leaves_a_resolution_open(UNUSED void **state)
{
    enum {
        PEERS_DISAGREE,
        PEERS_AGREE,
        RESOLVED_IS_ACCEPTED,
        SAME_START_RETURNS,
        LATER_START_RETURNS
    };
    for (int next = PEERS_DISAGREE; next <= LATER_START_RETURNS; next++) {
        struct world w;
        struct peer peers[2];
        begin(&w, peers);
        run_until(&w, 5);
        w.is_isolated = true;
        w.fails_until = next == RESOLVED_IS_ACCEPTED ? w.fake.now + DUR_SECONDS(20) : TIME_MAX;
        put(&w, "n=1", 0, 5);
        run_until(&w, 50);
        w.is_isolated = next != PEERS_AGREE;
        run_until(&w, 100);
        if (next >= SAME_START_RETURNS)
            put(&w, "n=1", next == SAME_START_RETURNS ? 0 : 100, 1000);
        else
            merge_unbroken_copy(&w);
        end_with(&w, peers, next == PEERS_DISAGREE || next == SAME_START_RETURNS);
    }
}

static void an_isolated_peer_that_pages_again_has_a_new_outage(UNUSED void **state)
{
    for (int has_rejoined = 0; has_rejoined < 2; has_rejoined++) {
        struct world w;
        struct peer peers[2];
        begin(&w, peers);
        run_until(&w, 5);
        w.is_isolated = true;
        w.fails_until = TIME_MAX;
        put(&w, "n=1", 0, 5);
        run_until(&w, 50);
        put(&w, "n=1", 0, 1000);
        w.fails_until = 0;
        w.is_isolated = !has_rejoined;
        run_until(&w, 100);
        end_with(&w, peers, has_rejoined);
    }
}

static void an_undo_or_resolution_wins_against_later_returns(UNUSED void **state)
{
    enum { NOTHING, UNDO, RESOLUTION };
    for (int other = NOTHING; other <= RESOLUTION; other++) {
        struct world w;
        struct peer peers[2];
        begin(&w, peers);
        if (other == UNDO)
            assert_true(acks_undo(peers[1].acks, S("id"), NULL, (struct ack_author){0}, on_stored,
                                  NULL, NULL));
        for (int at = 3; at < 20; at += 4) { // between the flushes
            run_until(&w, at);
            put(&w, "n=1", 0, at);
            if (other == RESOLUTION)
                acks_resolve(peers[1].acks, the_alert(&w));
            run_until(&w, at + 1);
            put(&w, "n=1", at + 1, 1000);
        }
        end_with(&w, peers, other == NOTHING);
    }
}

int test_dispatch_acks(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_expiry_counts_only_while_all_peers_are_reachable),
        cmocka_unit_test(a_posted_resolution_counts_beside_an_unreachable_peer),
        cmocka_unit_test(an_isolated_peer_that_notifies_nobody_leaves_a_resolution_open),
        cmocka_unit_test(an_isolated_peer_that_pages_again_has_a_new_outage),
        cmocka_unit_test(an_undo_or_resolution_wins_against_later_returns),
    };
    return run_group("dispatch_acks", tests);
}
