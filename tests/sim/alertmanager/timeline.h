// SPDX-License-Identifier: Apache-2.0
// timeline.h: a checked run as text, for debugging a seed.
#pragma once
#include "tests/sim/alertmanager/checker.h"

// Prints the configurations and the events in order of time. With a focus, it prints only the
// events of that inbox's group, at all destinations of the route.
void timeline_print(const struct checker *c, const struct inbox *focus, bool shows_posts);
