// SPDX-License-Identifier: Apache-2.0
// label_names.h: the label names that notifiers get. An Alertmanager before 0.27 rejects an alert
// whose names are not ASCII, and vmalert cannot know what receives its alerts.
//
// As upstream, each character outside [a-zA-Z0-9_:] becomes "_"; routes and silences rely on those
// names. Where that would merge labels, the name is escaped as Prometheus does it instead
// ("U__", "__" for "_", "_<hex>_" for other characters):
//   - a name outside ASCII that has no ASCII letter: "主机" is "U___4e3b__673a_", not "__";
//   - a name that would meet another label of the alert with a different value.
// The result depends only on the alert's own labels, so all replicas and all resends agree.
#pragma once
#include "base/model/label_list.h"

void label_names_make_valid(struct label_list *l); // keeps the order
