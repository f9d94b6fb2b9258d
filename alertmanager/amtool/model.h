// SPDX-License-Identifier: Apache-2.0
// model.h: the API's objects as a client sees them: their members, the members' types, and how they
// are printed as JSON.
//
// A response is kept as a JSON tree. A table of fields validates the tree, and prints it in the
// order and with the omissions of upstream's client: unknown members are dropped, and missing ones
// become null.
#pragma once
#include "base/text/go/gotime.h"
#include "base/text/json/json.h"
#include "base/text/json/json_writer.h"

enum model_kind {
    MODEL_STR,
    MODEL_TEXT, // a string that is left out when empty
    MODEL_BOOL,
    MODEL_OPT_BOOL, // a bool that is left out when missing
    MODEL_TIME,
    MODEL_STRS,
    MODEL_LABELS,     // a map from name to value, sorted by name
    MODEL_OPT_LABELS, // labels that are left out when empty
    MODEL_OBJECT,
    MODEL_OPT_OBJECT, // an object that is left out when missing
    MODEL_LIST,       // an array of objects
    MODEL_COUNT,      // a whole number that is left out when 0
};

struct model_field {
    const char *name;
    enum model_kind kind;
    const struct model *sub; // the nested model of an object or a list
};

struct model {
    const char *name;                 // used in error messages
    const struct model_field *fields; // terminated by an entry without a name
};

extern const struct model MODEL_ALERT, MODEL_SILENCE, MODEL_NEW_SILENCE, MODEL_STATUS,
    MODEL_CLUSTER, MODEL_SILENCE_ID, MODEL_DECIDED, MODEL_TRIAL;
// These objects are printed as the server sent them, so the models list only the members that the
// commands depend on.
extern const struct model MODEL_ACK, MODEL_ACK_RESULT, MODEL_WHY, MODEL_HISTORY_PAGE,
    MODEL_HISTORY_SUMMARY, MODEL_HISTORY_ALERTS, MODEL_SHADOW, MODEL_MEMBERS;

// Member names are case-insensitive, as in upstream's client.
static inline const json *member(const json *v, const char *name)
{
    return json_get_nocase(v, str_c(name));
}

static inline str member_text(const json *v, const char *name)
{
    return json_str(member(v, name));
}

// Checks that v matches the model or is null. Errors: ERR_INVALID, worded like Go's decoder.
bool model_check(const struct model *m, const json *v, struct err *err);
bool model_check_list(const struct model *m, const json *v, struct err *err);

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
