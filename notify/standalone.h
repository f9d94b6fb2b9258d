// SPDX-License-Identifier: Apache-2.0
// standalone.h: the cluster of a process without gossip. It is settled, and has no peers.
#pragma once
#include "notify/notify.h"

extern const struct notify_cluster NOTIFY_STANDALONE;
