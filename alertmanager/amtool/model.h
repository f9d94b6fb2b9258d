// SPDX-License-Identifier: Apache-2.0
// model.h: the API's objects as a client sees them: their members, the members' types, and how they
// are printed as JSON.
//
// A response is kept as a JSON tree. A table of fields validates the tree, and prints it in the
// order and with the omissions of upstream's client: unknown members are dropped, and missing ones
// become null.
#pragma once
#include "alertmanager/api/schema.h"
#include "base/text/go/gotime.h"
#include "base/text/json/json.h"
#include "base/text/json/json_writer.h"

extern const struct model MODEL_ALERT[], MODEL_SILENCE[], MODEL_STATUS[], MODEL_CLUSTER[],
    MODEL_SILENCE_ID[], MODEL_DECIDED[], MODEL_TRIAL[];
// These objects are printed as the server sent them, so the models list only the members that the
// commands depend on.
extern const struct model MODEL_ACK[], MODEL_ACK_RESULT[], MODEL_WHY[], MODEL_HISTORY_PAGE[],
    MODEL_HISTORY_SUMMARY[], MODEL_HISTORY_ALERTS[], MODEL_SHADOW[], MODEL_MEMBERS[];

// A replacement value for one member, for model_put.
struct model_change {
    str name;
    str text; // one JSON value
};

void model_put(struct json_writer *w, const struct model *m, const json *v,
               const struct model_change *changes, size_t change_count);

struct gotime model_time(const json *v);                     // year 1 if v is not a time
void model_put_time(struct json_writer *w, struct gotime t); // with millisecond precision
str model_time_text(struct gotime t, struct arena *mem);     // as model_put_time, but unquoted
