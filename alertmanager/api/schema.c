// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/api/schema.h"

bool schema_time_parse(str text, struct gotime *ret, struct err *err)
{
    // The seconds may have a fraction of any length, but an offset without a colon is accepted only
    // after exactly three or six fractional digits.
    static const str layouts[] = {
        S_INIT("2006-01-02T15:04:05Z07:00"),
        S_INIT("2006-01-02T15:04:05.000000Z0700"),
        S_INIT("2006-01-02T15:04:05.000Z0700"),
        S_INIT("2006-01-02T15:04:05"),
        S_INIT("2006-01-02T15:04Z"),
        S_INIT("2006-01-02T15:04"),
        S_INIT("2006-01-02 15:04:05"),
        S_INIT("2006-01-02"),
    };
    if (text.n == 0) {
        *ret = gotime_utc(0, 0);
        return true;
    }
    struct arena mem = {0};
    bool ok = false;
    for (size_t i = 0; i < ARRAY_LEN(layouts) && !ok; i++) {
        err_clear(err);
        ok = gotime_parse(layouts[i], text, &mem, ret, err);
    }
    arena_done(&mem);
    if (ok && ret->offset_s == 0)
        *ret = gotime_utc(ret->unix_s, ret->nanos);
    else if (ok)
        ret->zone = S(""); // an abbreviation would point into the freed `mem`
    return ok;
}

const struct model MODEL_MATCHER[] = {{"isEqual", MODEL_OPT_BOOL, NULL},
                                      {"isRegex", MODEL_BOOL, NULL},
                                      {"name", MODEL_STR, NULL},
                                      {"value", MODEL_STR, NULL},
                                      {0}};

const struct model MODEL_NEW_SILENCE[] = {
    {"id", MODEL_TEXT, NULL},       {"annotations", MODEL_OPT_LABELS, NULL},
    {"comment", MODEL_STR, NULL},   {"createdBy", MODEL_STR, NULL},
    {"endsAt", MODEL_TIME, NULL},   {"matchers", MODEL_LIST, MODEL_MATCHER},
    {"startsAt", MODEL_TIME, NULL}, {0}};

static bool expect(bool (*is_type)(const json *), const char *type, const json *v, struct err *err)
{
    return json_is_null(v) || is_type(v) || err_set(err, ERR_INVALID, "expected %s", type);
}

static bool check_strings(const json *container, struct err *err)
{
    json_each (item, container) {
        if (!expect(json_is_string, "a string", item, err))
            return json_is_object(container) && err_wrap(err, "%.*s", STR(json_key(item)));
    }
    return true;
}

static bool check_member(const struct model *m, const json *v, struct err *err)
{
    switch (m->kind) {
    case MODEL_STR:
    case MODEL_TEXT:
        return expect(json_is_string, "a string", v, err);
    case MODEL_BOOL:
    case MODEL_OPT_BOOL:
        return expect(json_is_bool, "true or false", v, err);
    case MODEL_TIME:
        return expect(json_is_string, "a string", v, err) &&
               (time_parse_rfc3339(json_str(v), &(struct zoned_time){0}) ||
                schema_time_parse(json_str(v), &(struct gotime){0}, err));
    case MODEL_STRS:
        return expect(json_is_array, "a list", v, err) && check_strings(v, err);
    case MODEL_LABELS:
    case MODEL_OPT_LABELS:
        return expect(json_is_object, "an object", v, err) && check_strings(v, err);
    case MODEL_OBJECT:
    case MODEL_OPT_OBJECT:
        return model_check(m->sub, v, err);
    case MODEL_LIST:
        return model_check_list(m->sub, v, err);
    case MODEL_COUNT:
        break;
    }
    return expect(json_is_number, "a number", v, err);
}

bool model_check(const struct model *m, const json *v, struct err *err)
{
    for (; m->name && json_is_object(v); m++) {
        if (!check_member(m, member(v, m->name), err))
            return err_wrap(err, "%s", m->name);
    }
    return expect(json_is_object, "an object", v, err);
}

bool model_check_list(const struct model *m, const json *v, struct err *err)
{
    if (!expect(json_is_array, "a list", v, err))
        return false;
    json_each (item, v) {
        if (!model_check(m, item, err))
            return false;
    }
    return true;
}

struct label *json_labels(const json *object, struct arena *mem)
{
    struct label *labels = arena_array(mem, struct label, json_count(object) + 1), *next = labels;
    json_each (v, object)
        *next++ = (struct label){json_key(v), json_str(v)};
    return labels;
}
