// SPDX-License-Identifier: Apache-2.0
// The cluster or the group key changes while a delivery waits.
#include "notify/delivery/delivery.h"
#include "tests/unit/notify/pipeline_rig.h"

static void the_deadline_counts_from_the_settled_cluster(UNUSED void **state)
{
    struct rig *r = rig_new();
    r->is_settled = false;
    r->group.group_interval = FLUSH_TIME_MIN;
    set_alert(r, 1, false);
    flush_to(r, 1);
    r->is_settled = true;
    r->position = 2;
    waiters_wake(&r->settle_waiters);
    fake_env_settle(&r->fake);
    fake_env_advance(&r->fake, 2 * PEER_TIMEOUT);
    assert_int_equal(r->attempt_count, 1);
    assert_int_equal(r->done_count, 0);
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static void move_to_position(struct rig *r, uint32_t position)
{
    r->position = position;
    delivery_peers_changed(r->pipeline);
    fake_env_settle(&r->fake);
}

static void time_in_a_queue_becomes_no_position_wait(UNUSED void **state)
{
    struct rig *r = rig_new();
    struct slot others[SLOTS_PER_INTEGRATION + SLOTS_RESERVE];
    for (size_t i = 0; i < ARRAY_LEN(others); i++) {
        others[i] = (struct slot){.flow_key = i};
        assert_true(slot_take(&r->pipeline->slots, &others[i], &r->integrations[0]));
    }
    r->position = 2;
    set_alert(r, 1, false);
    flush_to(r, 1);
    move_to_position(r, 0);
    fake_env_advance(&r->fake, 3 * PEER_TIMEOUT);
    assert_int_equal(pipeline_queued_count(r->pipeline), 1);
    move_to_position(r, 1);
    for (size_t i = 0; i < ARRAY_LEN(others); i++)
        slot_release(&r->pipeline->slots, &others[i]);
    fake_env_settle(&r->fake);
    assert_int_equal(r->attempt_count, 1);
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

static bool find_no_entry(UNUSED void *owner, UNUSED const struct notify_log_key *key,
                          UNUSED struct notify_log_entry *ret)
{
    return false;
}

static void a_delivery_that_waits_for_a_claim_moves_to_a_new_group_key(UNUSED void **state)
{
    struct rig *r = rig_new();
    struct ledger_record *from = ledger_open(&r->ledger, r->group.group_key, &r->integrations[0]);
    r->has_member = true;
    r->members_claim =
        (struct claim){.all = &r->members_claims, .key = notify_log_key_id(&from->key)};
    assert_int_equal(claim_take(&r->members_claim), 0);
    fake_env_advance(&r->fake, CLAIM_SPREAD);
    set_alert(r, 1, false);
    flush_to(r, 1);
    assert_int_equal(r->attempt_count, 0);
    r->ledger.opt.log.find = find_no_entry;
    r->group.group_key = S("new");
    delivery_move_record(ledger_open(&r->ledger, r->group.group_key, &r->integrations[0]), from);
    fake_env_advance(&r->fake, CLAIM_SPREAD);
    assert_int_equal(r->attempt_count, 1);
    claim_end(&r->members_claim);
    pipeline_flush_cancel(r->flush);
    rig_free(r);
}

int test_pipeline_changes(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_deadline_counts_from_the_settled_cluster),
        cmocka_unit_test(time_in_a_queue_becomes_no_position_wait),
        cmocka_unit_test(a_delivery_that_waits_for_a_claim_moves_to_a_new_group_key),
    };
    return run_group("pipeline_changes", tests);
}
