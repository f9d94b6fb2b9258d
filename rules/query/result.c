// SPDX-License-Identifier: Apache-2.0
#include "rules/query/result.h"

#include <math.h>

#include "base/text/json/json.h"
#include "base/text/json/json_reader.h"
#include "rules/query/log_value.h"
#include "rules/query/warning.h"

// While a series is read, its memory is charged to the quota in steps of this size.
#define ITEM_BYTES_PER_CHARGE (16 << 10)

double stale_nan(void)
{
    uint64_t bits = STALE_NAN_BITS;
    double x;
    memcpy(&x, &bits, sizeof(x));
    return x;
}

bool is_stale_nan(double x)
{
    uint64_t bits;
    memcpy(&bits, &x, sizeof(bits));
    return bits == STALE_NAN_BITS;
}

void series_keep_texts(struct series *s, const struct series *neighbour, struct arena *mem)
{
    for (size_t i = 0; i < s->label_count; i++) {
        struct label *l = &s->labels[i];
        struct label known =
            i < neighbour->label_count ? neighbour->labels[i] : (struct label){S(""), S("")};
        l->name = str_eq(l->name, known.name) ? known.name : arena_str(mem, l->name);
        l->value = str_eq(l->value, known.value) ? known.value : arena_str(mem, l->value);
    }
}

// ---- a response being parsed --------------------------------------------------------------------

// Parse functions return false for JSON of the wrong structure. Invalid JSON marks the reader as
// failed instead.
struct response {
    struct json_reader json;
    bool is_range;
    bool is_from_logs; // a value may be any text
    struct arena *mem;
    struct quota *quota;
    size_t charged_bytes; // bytes charged to the quota so far
    struct query_result *result;
    struct buf series;          // an array of struct series
    struct buf labels, samples; // arrays for the current series
    struct series previous;
};

static void response_done(struct response *a)
{
    buf_done(&a->labels);
    buf_done(&a->samples);
}

static struct response response_of(str body, struct arena *mem, struct quota *quota,
                                   struct query_result *result)
{
    *result = (struct query_result){.series = arena_new(mem, struct series)};
    return (struct response){.json = json_reader_of(body, mem),
                             .mem = mem,
                             .quota = quota,
                             .result = result,
                             .series.mem = mem};
}

// Charges the memory used since the last call to the quota. If that is exceeded, parsing stops.
static bool charge(struct response *a)
{
    size_t bytes = a->mem->used_bytes + a->labels.cap + a->samples.cap;
    if (quota_take(a->quota, bytes - a->charged_bytes))
        a->charged_bytes = bytes;
    else
        json_reader_fail(&a->json);
    return !a->quota->is_exceeded;
}

static void add_item(struct response *a, struct buf *items, const void *item, size_t bytes)
{
    buf_put(items, str_from(item, bytes));
    if (items->n % ITEM_BYTES_PER_CHARGE == 0)
        charge(a);
}

static bool response_end(struct response *a, str body, struct err *err)
{
    if (a->quota->is_exceeded)
        return quota_explain(a->quota, "the series of the response", err);
    if (!a->json.has_failed) // like Go's decoder, it ignores what follows the value
        return true;
    if (json_check(body, err)) // valid JSON, but a value has the wrong type
        err_set(err, ERR_SYNTAX, "unexpected JSON value");
    return err_wrap(err, "failed to decode response");
}

// The next three functions skip a value of an unexpected type.
static bool enter(struct json_reader *r, char bracket)
{
    bool is_there = json_peek(r) == bracket;
    if (!is_there)
        json_read_raw(r);
    else if (bracket == '{')
        json_read_object(r);
    else
        json_read_array(r);
    return is_there;
}

static str read_text(struct json_reader *r)
{
    if (json_peek(r) == '"')
        return json_read_str(r);
    json_read_raw(r);
    return S("");
}

static bool read_number(struct json_reader *r, double *ret)
{
    return str_to_f64(json_read_raw(r), ret);
}

// ---- series ------------------------------------------------------------------------------------

static bool read_labels(struct response *a, struct err *err)
{
    struct label l;
    buf_clear(&a->labels);
    if (json_read_null(&a->json))
        return true;
    if (!enter(&a->json, '{'))
        return err_set(err, ERR_SYNTAX, "labels must be an object");
    while (json_read_member(&a->json, &l.name)) {
        if (json_peek(&a->json) != '"') {
            if (json_read_null(&a->json))
                continue;
            return err_set(err, ERR_SYNTAX, "label \"%.*s\" is not a string", STR(l.name));
        }
        l.value = json_read_str(&a->json);
        add_item(a, &a->labels, &l, sizeof(l));
    }
    return true;
}

static bool add_sample(struct response *a, double value, double seconds, struct err *err)
{
    if (!(fabs(seconds) < 9e15))
        return err_set(err, ERR_SYNTAX, "timestamp %g is out of range", seconds);
    struct sample s = {value, (int64_t)seconds * 1000};
    add_item(a, &a->samples, &s, sizeof(s));
    return true;
}

// Copies the buffer's contents to the result's arena, and empties the buffer.
static void *keep_items(struct response *a, struct buf *items)
{
    void *kept = arena_alloc_raw(a->mem, items->n);
    if (items->n)
        memcpy(kept, items->p, items->n);
    buf_clear(items);
    return kept;
}

// Adds a series from the labels and samples that have been read.
static bool add_series(struct response *a, struct err *err)
{
    if (a->result->count == RESULT_SERIES_MAX)
        return err_set(err, ERR_LIMIT, "at most %d series are read", RESULT_SERIES_MAX);
    struct series s = {.label_count = a->labels.n / sizeof(struct label),
                       .sample_count = a->samples.n / sizeof(struct sample)};
    s.samples = keep_items(a, &a->samples);
    s.labels = keep_items(a, &a->labels);
    s.label_count = label_sort_unique(s.labels, s.label_count);
    series_keep_texts(&s, &a->previous, a->mem);
    a->previous = s;
    buf_put(&a->series, str_from(&s, sizeof(s)));
    a->result->series = (struct series *)(void *)a->series.p;
    a->result->count++;
    return charge(a);
}

// ---- Prometheus: the result --------------------------------------------------------------------

// Reads a sample such as [1704067200.5, "1"].
static bool read_sample(struct response *a, struct err *err)
{
    struct json_reader *r = &a->json;
    double seconds = 0, value;
    bool has_both = enter(r, '[') && json_read_item(r) && read_number(r, &seconds) &&
                    json_read_item(r) && json_peek(r) == '"';
    str text = json_read_str(r);
    if (!has_both || json_read_item(r))
        return err_set(err, ERR_SYNTAX, "a sample must be [timestamp, \"value\"]");
    if (a->is_from_logs)
        return add_sample(a, log_value_number(text), seconds, err);
    if (!str_to_f64(text, &value))
        return err_set(err, ERR_SYNTAX, "cannot parse value \"%.*s\"", STR(text));
    if (isinf(value) && str_find_any(text, 0, "0123456789") != STR_NONE) // 1e999, not Inf
        return err_set(err, ERR_SYNTAX, "value \"%.*s\" is out of range", STR(text));
    return add_sample(a, value, seconds, err);
}

// Reads a native histogram such as [1704067200.5, {"count": "7", "sum": "1.5", "buckets": […]}].
static bool read_histogram(struct response *a, struct err *err)
{
    struct json_reader *r = &a->json;
    double seconds = 0, count = 0;
    bool has_count = false;
    bool is_in = enter(r, '[') && json_read_item(r) && read_number(r, &seconds) &&
                 json_read_item(r) && enter(r, '{');
    for (str key; is_in && json_read_member(r, &key);) {
        if (str_eq(key, S("count")))
            has_count = str_to_f64(read_text(r), &count);
        else
            json_read_raw(r);
    }
    if (!has_count || json_read_item(r))
        return err_set(err, ERR_SYNTAX, "a histogram must be [timestamp, {\"count\": \"value\"}]");
    a->result->has_histograms = true;
    return add_sample(a, count, seconds, err);
}

static bool read_samples(struct response *a, bool (*read_one)(struct response *, struct err *),
                         struct err *err)
{
    if (!a->is_range) {
        buf_clear(&a->samples);
        return read_one(a, err);
    }
    for (bool is_in = enter(&a->json, '['); is_in && json_read_item(&a->json);) {
        if (!read_one(a, err))
            return false;
    }
    return true;
}

static int compare_times(const void *a, const void *b)
{
    int64_t x = ((const struct sample *)a)->ts_ms, y = ((const struct sample *)b)->ts_ms;
    return (x > y) - (x < y);
}

static bool read_series(struct response *a, struct err *err)
{
    struct json_reader *r = &a->json;
    bool has_metric = false;
    str key;
    for (bool is_in = enter(r, '{'); is_in && json_read_member(r, &key);) {
        bool ok = true;
        if (str_eq(key, S("metric"))) {
            has_metric = true;
            ok = read_labels(a, err);
        } else if (str_eq(key, a->is_range ? S("values") : S("value"))) {
            ok = read_samples(a, read_sample, err);
        } else if (str_eq(key, a->is_range ? S("histograms") : S("histogram"))) {
            ok = json_read_null(r) || read_samples(a, read_histogram, err);
        } else {
            json_read_raw(r);
        }
        if (!ok)
            return false;
    }
    if (!has_metric && !a->is_range)
        return err_set(err, ERR_SYNTAX, "no `metric` object");
    if (a->samples.n == 0)
        return err_set(err, ERR_SYNTAX, "metric contains no values");
    // A range query lists histograms and floats separately, so sort them by time.
    if (a->result->has_histograms)
        qsort(a->samples.p, a->samples.n / sizeof(struct sample), sizeof(struct sample),
              compare_times);
    return add_series(a, err);
}

static bool read_result(struct response *a, str type, struct err *err)
{
    a->result->count = a->series.n = a->labels.n = a->samples.n = 0;
    if (a->is_range && !str_eq(type, S("matrix")))
        return err_set(err, ERR_INVALID,
                       "unexpected result type \"%.*s\"; expected result type \"matrix\"",
                       STR(type));
    if (str_eq(type, S("scalar")))
        return (read_sample(a, err) && add_series(a, err)) ||
               err_wrap(err, "failed to decode response");
    if (!a->is_range && !str_eq(type, S("vector")))
        return err_set(err, ERR_INVALID, "unknown result type \"%.*s\"", STR(type));
    if (json_read_null(&a->json)) // Go's encoder writes an empty list so
        return true;
    if (!enter(&a->json, '['))
        return err_set(err, ERR_SYNTAX, "failed to decode response: the result must be an array");
    while (json_read_item(&a->json)) {
        if (!read_series(a, err))
            return err_wrap(err, "failed to decode response: series %zu", a->result->count);
    }
    return true;
}

// ---- Prometheus: the envelope -------------------------------------------------------------------

// Its keys may be in any case, as for Go's decoder.
struct envelope {
    str status, error_type, error, result_type, series_fetched;
    // The JSON of `result`, if it must be parsed again: it failed, or came before resultType.
    str unread_result;
};

static void read_data(struct response *a, struct envelope *e)
{
    str key;
    for (bool is_in = enter(&a->json, '{'); is_in && json_read_member(&a->json, &key);) {
        struct json_reader before = a->json;
        if (str_eq_nocase(key, S("resultType"))) {
            e->result_type = read_text(&a->json);
        } else if (!str_eq_nocase(key, S("result"))) {
            json_read_raw(&a->json);
        } else if (read_result(a, e->result_type, NULL)) {
            e->unread_result = (str){0};
        } else if (!a->quota->is_exceeded) {
            a->json = before;
            e->unread_result = json_read_raw(&a->json);
        }
    }
}

static void read_stats(struct response *a, struct envelope *e)
{
    str key;
    for (bool is_in = enter(&a->json, '{'); is_in && json_read_member(&a->json, &key);) {
        if (!str_eq_nocase(key, S("seriesFetched"))) {
            json_read_raw(&a->json);
        } else if (!json_read_null(&a->json)) {
            a->result->has_series_fetched = true;
            e->series_fetched = read_text(&a->json);
        }
    }
}

static void read_notes(struct response *a, bool are_warnings)
{
    struct query_result *r = a->result;
    str **notes = are_warnings ? &r->warnings : &r->infos;
    size_t *count = are_warnings ? &r->warning_count : &r->info_count;
    if (!*notes)
        *notes = arena_array(a->mem, str, RESULT_NOTES_MAX);
    for (bool is_in = enter(&a->json, '['); is_in && json_read_item(&a->json);) {
        str note = str_slice(read_text(&a->json), 0, RESULT_NOTE_BYTES_MAX);
        if (are_warnings && !r->is_partial)
            r->is_partial = warning_reports_missing_data(note);
        if (note.n && *count < RESULT_NOTES_MAX)
            (*notes)[(*count)++] = arena_str(a->mem, note);
    }
}

static void read_envelope(struct response *a, struct envelope *e)
{
    struct json_reader *r = &a->json;
    str key;
    // An instant query without `result` is an error. As an empty result, it would resolve alerts.
    *e = (struct envelope){S(""), S(""), S(""),
                           S(""), S(""), .unread_result = a->is_range ? S("null") : S("false")};
    for (bool is_in = enter(r, '{'); is_in && json_read_member(r, &key);) {
        if (str_eq_nocase(key, S("status")))
            e->status = read_text(r);
        else if (str_eq_nocase(key, S("data")))
            read_data(a, e);
        else if (str_eq_nocase(key, S("stats")))
            read_stats(a, e);
        else if (str_eq_nocase(key, S("isPartial")))
            a->result->is_partial |= str_eq(json_read_raw(r), S("true"));
        else if (str_eq_nocase(key, S("errorType")))
            e->error_type = read_text(r);
        else if (str_eq_nocase(key, S("error")))
            e->error = read_text(r);
        else if (str_eq_nocase(key, S("warnings")))
            read_notes(a, true);
        else if (str_eq_nocase(key, S("infos")))
            read_notes(a, false);
        else
            json_read_raw(r);
    }
}

static bool read_response(struct response *a, str body, struct err *err)
{
    struct envelope e;
    read_envelope(a, &e);
    if (!response_end(a, body, err))
        return false;
    if (str_eq(e.status, S("error")))
        return err_set(err, ERR_INVALID, "response error \"%.*s\": %.*s", STR(e.error_type),
                       STR(e.error));
    if (!str_eq(e.status, S("success")))
        return err_set(err, ERR_INVALID, "unknown response status \"%.*s\"", STR(e.status));
    if (e.unread_result.n) {
        a->json = json_reader_of(e.unread_result, a->mem);
        bool ok = read_result(a, e.result_type, err);
        if (a->quota->is_exceeded)
            return quota_explain(a->quota, "the series of the response", err);
        if (!ok)
            return false;
    }
    if (a->result->has_series_fetched && !str_to_i64(e.series_fetched, &a->result->series_fetched))
        return err_set(err, ERR_SYNTAX, "failed to convert stats.seriesFetched to int: \"%.*s\"",
                       STR(e.series_fetched));
    return true;
}

bool result_parse_prometheus(str body, bool is_range, struct arena *mem, struct quota *quota,
                             struct query_result *ret, struct err *err)
{
    defer(response_done) struct response a = response_of(body, mem, quota, ret);
    a.is_range = is_range;
    return read_response(&a, body, err);
}

bool result_parse_logs(str body, bool is_range, struct arena *mem, struct quota *quota,
                       struct query_result *ret, struct err *err)
{
    defer(response_done) struct response a = response_of(body, mem, quota, ret);
    a.is_range = is_range;
    a.is_from_logs = true;
    return read_response(&a, body, err);
}

// ---- Graphite ----------------------------------------------------------------------------------

// Reads [[value, seconds], …], and keeps the last point that has a value.
static bool read_points(struct response *a, struct err *err)
{
    struct json_reader *r = &a->json;
    for (bool is_in = enter(r, '['); is_in && json_read_item(r);) {
        double point[2] = {0}, more;
        size_t count = 0, numbers = 0;
        for (bool is_pair = enter(r, '['); is_pair && json_read_item(r); count++)
            numbers += read_number(r, count < 2 ? &point[count] : &more) && count < 2;
        if (numbers < 2)
            continue;
        buf_clear(&a->samples);
        if (!add_sample(a, point[0], point[1], err))
            return false;
    }
    return true;
}

static bool read_target(struct response *a, struct err *err)
{
    bool ok = true;
    str key;
    buf_clear(&a->labels);
    for (bool is_in = enter(&a->json, '{'); ok && is_in && json_read_member(&a->json, &key);) {
        if (str_eq_nocase(key, S("tags")))
            ok = read_labels(a, err);
        else if (str_eq_nocase(key, S("datapoints")))
            ok = read_points(a, err);
        else
            json_read_raw(&a->json);
    }
    return ok && (a->samples.n == 0 || add_series(a, err));
}

bool result_parse_graphite(str body, struct arena *mem, struct quota *quota,
                           struct query_result *ret, struct err *err)
{
    defer(response_done) struct response a = response_of(body, mem, quota, ret);
    if (json_read_null(&a.json))
        return true;
    bool ok = enter(&a.json, '[') || err_set(err, ERR_SYNTAX, "the response must be an array");
    while (ok && json_read_item(&a.json))
        ok = read_target(&a, err);
    if (!ok && !a.json.has_failed)
        return err_wrap(err, "failed to decode response");
    return response_end(&a, body, err);
}
