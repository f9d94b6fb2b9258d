// SPDX-License-Identifier: Apache-2.0
// How many failed polls it takes until a member is away.
#include "vmalert/cluster/roster.h"

#include "base/env/ops.h"
#include "tests/support/check.h"
#include "tests/support/fake_env.h"

#define TIMEOUT DUR_SECONDS(5)

static struct http_call {
    http_done_fn *on_done;
    void *owner;
} last_call;

static struct http_call *start(UNUSED struct env *env, UNUSED const struct http_request *request,
                               http_done_fn *on_done, void *owner)
{
    last_call = (struct http_call){on_done, owner};
    return &last_call;
}

static void on_change(UNUSED void *owner)
{
}

static size_t polls_until_away(enum err_code code, dur_ns fails_after)
{
    struct fake_env fake;
    fake_env_init(&fake);
    struct env_ops ops = *fake.env.ops;
    ops.http = start;
    fake.env.ops = &ops;
    struct sd_hub hub = {.from.env = &fake.env};
    const struct report own = {0};
    struct roster roster;
    roster_init(&roster, &(struct roster_options){
                             .hub = &hub, .own = &own, .timeout = TIMEOUT, .on_change = on_change});
    struct err err = ERR_INIT;
    assert_true(roster_add_url(&roster, S("127.0.0.1:8880"), &err));

    size_t count = 0;
    err_set(&err, code, "failed");
    for (; roster.peers[0]->state != PEER_AWAY && count < ROSTER_POLLS; count++) {
        for (size_t ms = 0; ms < 1000 && !roster.peers[0]->call; ms++)
            fake_env_advance(&fake, DUR_MS(1));
        assert_non_null(roster.peers[0]->call);
        fake_env_advance(&fake, fails_after);
        last_call.on_done(last_call.owner, NULL, &err);
    }
    roster_done(&roster);
    fake_env_done(&fake);
    return count;
}

static void only_a_timeout_counts_at_once(void **state)
{
    (void)state;
    assert_int_equal(polls_until_away(ERR_TIMEOUT, TIMEOUT), 1);
    assert_int_equal(polls_until_away(ERR_NETWORK, DUR_MS(1)), 2);
    assert_int_equal(polls_until_away(ERR_TIMEOUT, 2 * TIMEOUT), 2); // this process was paused
}

int test_roster(void)
{
    static const struct CMUnitTest tests[] = {cmocka_unit_test(only_a_timeout_counts_at_once)};
    return run_group("roster", tests);
}
