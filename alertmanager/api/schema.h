// SPDX-License-Identifier: Apache-2.0
// schema.h: the types of the API's JSON, for the server and for amtool.
#pragma once
#include "base/model/labels.h"
#include "base/text/go/gotime.h"
#include "base/text/json/json.h"

// Parses RFC 3339 and some looser forms. The empty string is 1970. Unlike time_ns, the result can
// reach the year 9999. Only the offset of a zone is kept. The error texts are Go's.
bool schema_time_parse(str text, struct gotime *ret, struct err *err);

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

// One member of an object. A model is an array of them that ends with an entry without a name.
struct model {
    const char *name;
    enum model_kind kind;
    const struct model *sub; // the nested model of an object or a list
};

extern const struct model MODEL_MATCHER[], MODEL_NEW_SILENCE[];

// Member names are case-insensitive, as in upstream.
static inline const json *member(const json *v, const char *name)
{
    return json_get_nocase(v, str_c(name));
}

static inline str member_text(const json *v, const char *name)
{
    return json_str(member(v, name));
}

// Checks the types of the members that the model lists. Any value may be null, or missing.
bool model_check(const struct model *m, const json *v, struct err *err);
bool model_check_list(const struct model *m, const json *v, struct err *err);

// Returns the members of an object, in their order. The result is never NULL.
struct label *json_labels(const json *object, struct arena *mem);
