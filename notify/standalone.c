// SPDX-License-Identifier: Apache-2.0
#include "notify/standalone.h"

static bool is_settled(UNUSED void *owner)
{
    return true;
}

static uint32_t position(UNUSED void *owner)
{
    return 0;
}

static dur_ns no_time(UNUSED void *owner)
{
    return 0;
}

static bool has_peers(UNUSED void *owner)
{
    return false;
}

static bool is_caught_up(UNUSED void *owner, UNUSED struct waiter *w)
{
    return true;
}

static bool was_isolated_within(UNUSED void *owner, UNUSED dur_ns period)
{
    return false;
}

static bool seeks_peers(UNUSED void *owner, UNUSED mono_ns network_worked_at)
{
    return false;
}

const struct notify_cluster NOTIFY_STANDALONE = {
    .is_settled = is_settled,
    .position = position,
    .stale_send_window = no_time,
    .health_delay = no_time,
    .has_peers = has_peers,
    .is_caught_up = is_caught_up,
    .woke_at = no_time,
    .was_isolated_within = was_isolated_within,
    .seeks_peers = seeks_peers,
};
