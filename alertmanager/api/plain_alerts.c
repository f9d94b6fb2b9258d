// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/api/plain_alerts.h"

#include "base/text/json/json_reader.h"

#define LABELS_MAX 128

static void read_labels(struct json_reader *r, struct label **ret, size_t *ret_count)
{
    UNZEROED struct label labels[LABELS_MAX];
    size_t count = 0;
    if (*ret)
        json_reader_fail(r);
    if (json_read_null(r))
        return;
    for (json_read_object(r); count < LABELS_MAX && json_read_member(r, &labels[count].name);
         count++)
        labels[count].value = json_read_str(r);
    if (count == LABELS_MAX)
        json_reader_fail(r);
    *ret =
        memcpy(arena_alloc_raw(r->mem, count * sizeof(*labels)), labels, count * sizeof(*labels));
    *ret_count = count;
}

// A cache of the last parsed time: the alerts of one evaluation have the same end, and often the
// same start.
struct last_time {
    str text;
    struct zoned_time value;
};

struct last_alert {
    struct last_time start, end;
    str origin; // the origin of its generator URL
};

static struct zoned_time read_time(struct json_reader *r, struct last_time *last)
{
    str text = json_read_str(r);
    bool is_known = text.n > 0 && str_eq(text, last->text);
    if (!is_known && !time_parse_rfc3339(text, &last->value))
        json_reader_fail(r);
    last->text = text;
    return last->value;
}

static struct alert_draft read_alert(struct json_reader *r, struct last_alert *last)
{
    struct alert_draft a = {.starts_at.t = TIME_UNSET, .ends_at.t = TIME_UNSET, .is_utf8 = true};
    str key;
    for (json_read_object(r); json_read_member(r, &key);) {
        if (str_eq(key, S("labels")))
            read_labels(r, &a.labels, &a.label_count);
        else if (str_eq(key, S("annotations")))
            read_labels(r, &a.annotations, &a.annotation_count);
        else if (str_eq(key, S("startsAt")))
            a.starts_at = read_time(r, &last->start);
        else if (str_eq(key, S("endsAt")))
            a.ends_at = read_time(r, &last->end);
        else if (str_eq(key, S("generatorURL")))
            a.generator_url = json_read_str(r);
        else if (str_eq(key, S("remembered")))
            a.is_remembered = str_eq(json_read_raw(r), S("true"));
        else if (!draft_marks_set(&a.marks, key, json_read_str(r)))
            json_reader_fail(r);
    }
    if (!a.labels || (a.generator_url.n && !api_uri_is_valid(a.generator_url, &last->origin)))
        json_reader_fail(r);
    return a;
}

bool plain_alerts_read(str body, struct arena *mem, struct api_drafts *ret)
{
    struct arena_mark mark = arena_mark(mem);
    struct json_reader r = json_reader_of(body, mem);
    struct last_alert last = {0};
    struct buf drafts = {.mem = mem};
    buf_reserve(&drafts, body.n / 4); // enough for alerts of the usual size
    for (json_read_array(&r); json_read_item(&r);) {
        struct alert_draft a = read_alert(&r, &last);
        buf_put(&drafts, str_from(&a, sizeof(a)));
    }
    if (!json_read_end(&r) || drafts.is_full) {
        arena_rewind(mem, mark);
        return false;
    }
    *ret = (struct api_drafts){(void *)drafts.p, drafts.n / sizeof(*ret->items)};
    return true;
}
