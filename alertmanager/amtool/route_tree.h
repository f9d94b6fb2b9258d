// SPDX-License-Identifier: Apache-2.0
// route_tree.h: routes drawn as a tree. Pure functions.
#pragma once
#include "alertmanager/config/route.h"

// If `l` is NULL, it draws all routes, with their receivers and their `continue` setting. Otherwise
// it draws the routes that an alert with these labels matches, and only the leaves show their
// receivers.
void route_tree_put(struct buf *out, const struct route *root, const struct labels *l);
