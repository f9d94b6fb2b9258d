// SPDX-License-Identifier: Apache-2.0
// storage_order.h: the order in which VictoriaMetrics stores the labels of a series, and by which
// it sorts query results. Well-known labels (namespace, job, instance, …) come first, then the
// others by name.
#pragma once
#include "base/model/labels.h"

void labels_sort_stored(struct label *labels, size_t count); // stable
