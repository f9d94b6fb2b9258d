// SPDX-License-Identifier: Apache-2.0
// What another member claims: whatever is accepted is over after a lease, and nobody waits longer.
#include "notify/delivery/claims.h"

#include "tests/support/fake_env.h"

static void check(bool claim)
{
    if (!claim)
        abort();
}

static void on_woken(void *owner)
{
    *(bool *)owner = true;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t n)
{
    struct fake_env fake;
    struct claims claims;
    bool is_woken = false;
    fake_env_init(&fake);
    claims_init(&claims, &fake.env);
    struct err err = ERR_INIT;
    bool is_good = claims_receive(&claims, str_from(bytes, n), &err);
    check(is_good == (err.code == ERR_NONE));
    struct claim ours = {.all = &claims,
                         .key = 42, // as in the corpus
                         .waiter = {.on_done = on_woken, .owner = &is_woken}};
    bool waits =
        claim_must_wait(&ours, (struct claim_wait){fake.mono, fake.mono + DUR_HOURS(1)}) != 0;
    claims_receive(&claims, str_from(bytes, n), NULL); // once more
    fake_env_advance(&fake, CLAIM_LEASE + CLAIM_SPREAD);
    fake_env_advance(&fake, CLAIM_SPREAD);
    check(claims.others.count == 0 && is_woken == waits);
    claim_end(&ours);
    claims_done(&claims);
    fake_env_done(&fake);
    return 0;
}
