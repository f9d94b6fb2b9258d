// SPDX-License-Identifier: Apache-2.0
// storage_order.h: the order in which VictoriaMetrics keeps the labels of a series, by which it
// also sorts the answers to queries: those that say what is watched, then those that say where,
// then the others by name.
#pragma once
#include "base/model/labels.h"

void labels_sort_stored(struct label *labels, size_t count); // stable
