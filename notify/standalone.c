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

static bool never(UNUSED void *owner)
{
    return false;
}

static bool is_caught_up(UNUSED void *owner, UNUSED struct waiter *w)
{
    return true;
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
    .has_peers = never,
    .is_isolated = never,
    .is_caught_up = is_caught_up,
    .woke_at = no_time,
    .seeks_peers = seeks_peers,
};
