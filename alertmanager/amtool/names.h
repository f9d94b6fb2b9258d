// SPDX-License-Identifier: Apache-2.0
// names.h: an alert's short name, for a person at a terminal (base/model/place.h).
//
// Control codes are not escaped.
#pragma once
#include "alertmanager/amtool/output.h"

// Returns a name for each item, which has `labels` and may have `annotations`.
str *names_of(const struct json_list *items, struct arena *mem);

void buf_put_name_of_labels(struct buf *text, const json *labels);
// Appends the name that these labels have in a server's member `place`. Without that member it
// appends all labels.
void buf_put_alert_name(struct buf *text, const json *labels, const json *place);
