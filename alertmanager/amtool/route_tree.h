// SPDX-License-Identifier: Apache-2.0
// route_tree.h: routes drawn as a tree. Pure functions.
#pragma once
#include "alertmanager/config/route.h"

// Draws all routes, with their receivers and their `continue` setting.
void route_tree_put(struct buf *out, const struct route *root);
// Draws the routes that an alert with these labels matches. Only the leaves show their receivers.
void route_tree_put_matching(struct buf *out, const struct route *root, const struct labels *l);
