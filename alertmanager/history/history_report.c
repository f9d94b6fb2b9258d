// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/history/history_report.h"

#define FIGURE_COUNT       13
#define ALERT_FIGURE_COUNT 2 // the first figures, which a receiver does not have

struct figures {
    struct figure {
        const char *name;
        uint64_t value;
        bool is_known;
    } items[FIGURE_COUNT];
};

static uint64_t whole_seconds(double ns)
{
    return (uint64_t)(MAX(ns, 0.0) / 1e9);
}

static struct figures figures_of(const struct history_summary *s, const struct history_name *n)
{
    // The start and the end of an alert have no receiver, so a filter for one leaves them out.
    const bool has_episodes = !history_filter_needs_receiver(&s->scan->filter);
    // A peer shares the history of an alert that it does not have, if their recipients differ. It
    // does not know whether that alert still fires.
    const bool is_time_known = n->firing_ns > 0 || !n->has_unended_episode;
    const size_t acks = n->ack_delays.count;
    const dur_ns *delays = n->ack_delays.items;
    double median = 0, mean = 0, max = 0;
    if (acks > 0) {
        for (size_t i = 0; i < acks; i++)
            mean += (double)delays[i];
        mean /= (double)acks;
        const size_t lower = (acks - 1) / 2, upper = acks / 2;
        median = ((double)delays[lower] + (double)delays[upper]) / 2;
        max = (double)delays[acks - 1];
    }
    return (struct figures){{
        {"episodes", n->episodes, has_episodes},
        {"firingSeconds", whole_seconds((double)n->firing_ns), has_episodes && is_time_known},
        {"delivered", n->delivered, true},
        {"failed", n->failed, true},
        {"pages", n->pages, true},
        {"repeats", n->repeats, true},
        {"nightPages", n->night_pages, true},
        {"acknowledgeable", n->acknowledgeable, true},
        {"acknowledged", acks, true},
        {"medianAckSeconds", whole_seconds(median), acks > 0},
        {"meanAckSeconds", whole_seconds(mean), acks > 0},
        {"maxAckSeconds", whole_seconds(max), acks > 0},
        {"escalations", n->escalations, !n->has_unknown_role},
    }};
}

static size_t first_figure(const struct history_summary *s, const struct map *table)
{
    return table == &s->alert_names ? 0 : ALERT_FIGURE_COUNT;
}

static int compare_noise(const void *left, const void *right)
{
    const struct history_name *a = *(const struct history_name *const *)left;
    const struct history_name *b = *(const struct history_name *const *)right;
    uint64_t noise_a = a->episodes + a->pages + a->failed;
    uint64_t noise_b = b->episodes + b->pages + b->failed;
    return noise_a != noise_b ? (noise_a < noise_b ? 1 : -1) : str_cmp(a->name, b->name);
}

static const struct history_name **noisiest_first(const struct map *table, struct arena *mem)
{
    size_t count = 0;
    const struct history_name **rows =
        arena_array(mem, const struct history_name *, table->count + 1);
    map_each (const struct history_name, name, table)
        rows[count++] = name;
    qsort(rows, count, sizeof(*rows), compare_noise);
    return rows;
}

// ---- JSON --------------------------------------------------------------------------------------

static void put_table(struct json_writer *w, const char *key, const struct history_summary *s,
                      const struct map *table, size_t top)
{
    defer(arena_done) struct arena mem = {0};
    const struct history_name **rows = noisiest_first(table, &mem);
    json_member_array(w, key);
    for (size_t row = 0; row < MIN((size_t)table->count, top); row++) {
        const struct figures f = figures_of(s, rows[row]);
        json_object_begin(w);
        json_member_str(w, "name", rows[row]->name);
        for (size_t i = first_figure(s, table); i < FIGURE_COUNT; i++) {
            if (f.items[i].is_known)
                json_member_u64(w, f.items[i].name, f.items[i].value);
        }
        json_object_end(w);
    }
    json_array_end(w);
}

void history_report_put_json(struct json_writer *w, const struct history_summary *s, size_t top)
{
    json_member_array(w, "buckets");
    for (size_t i = 0; i < s->bucket_count; i++) {
        json_object_begin(w);
        json_member_u64(w, "episodes", s->buckets[i].episodes);
        json_member_u64(w, "wereFiring", (uint64_t)MAX(s->buckets[i].resolved, 0));
        json_member_u64(w, "delivered", s->buckets[i].delivered);
        json_member_u64(w, "failed", s->buckets[i].failed);
        json_object_end(w);
    }
    json_array_end(w);
    put_table(w, "alerts", s, &s->alert_names, top);
    put_table(w, "receivers", s, &s->receivers, top);
    json_member_bool(w, "hasMoreNames", MAX(s->alert_names.count, s->receivers.count) > top);
    json_member_array(w, "heartbeats");
    map_each (const struct history_name, name, &s->heartbeats) {
        json_object_begin(w);
        json_member_str(w, "name", name->name);
        json_member_u64(w, "repeats", name->repeats);
        json_object_end(w);
    }
    json_array_end(w);
    json_member_u64(w, "gaps", s->gap_count);
    json_member_bool(w, "truncated", s->is_truncated);
}

// ---- CSV ---------------------------------------------------------------------------------------

// A spreadsheet runs a cell as a formula if it begins with one of "=+-@", even in quotes or after
// white space. An apostrophe in front keeps the cell text.
static void put_text_cell(struct buf *out, str text)
{
    bool is_formula = text.n > 0 && ((uint8_t)text.p[0] <= ' ' || strchr("=+-@", text.p[0]));
    buf_put(out, is_formula ? S("\"'") : S("\""));
    for (size_t i = 0; i < text.n; i++) {
        if (text.p[i] == '"')
            buf_put_c(out, '"');
        buf_put_c(out, text.p[i]);
    }
    buf_put_c(out, '"');
}

void history_report_put_csv(struct buf *out, const struct history_summary *s,
                            const struct map *table)
{
    defer(arena_done) struct arena mem = {0};
    const struct history_name **rows = noisiest_first(table, &mem);
    struct figures f = figures_of(s, &(struct history_name){0});
    buf_put(out, S("name"));
    for (size_t i = first_figure(s, table); i < FIGURE_COUNT; i++)
        buf_printf(out, ",%s", f.items[i].name);
    buf_put(out, S("\r\n"));
    for (size_t row = 0; row < table->count; row++) {
        f = figures_of(s, rows[row]);
        put_text_cell(out, rows[row]->name);
        for (size_t i = first_figure(s, table); i < FIGURE_COUNT; i++) {
            buf_put_c(out, ',');
            if (f.items[i].is_known)
                buf_printf(out, "%llu", (unsigned long long)f.items[i].value);
        }
        buf_put(out, S("\r\n"));
    }
}
