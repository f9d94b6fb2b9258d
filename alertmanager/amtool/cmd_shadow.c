// SPDX-License-Identifier: Apache-2.0
// amtool shadow: prints a shadow's report.
#include "alertmanager/amtool/cells.h"
#include "alertmanager/amtool/client.h"
#include "base/env/files.h"
#include "base/text/json/json_reader.h"

#define EVENTS_PIECE_BYTES      ((size_t)1 << 20)
#define SHADOW_EVENTS_BYTES_MAX ((size_t)63 << 20) // below the server's limit for a request

// Appends the file's notifications, and its first and last event, which show the period that it
// covers. A last line without a newline is still being written.
static bool put_events(struct env *env, str path, struct json_writer *w, struct err *err)
{
    defer(buf_done) struct buf text = {0}, skipped = {0};
    size_t line_number = 0, count = 0;
    for (uint64_t offset = 0;; offset += EVENTS_PIECE_BYTES) {
        size_t kept = text.n;
        if (!env_file_read_at(env, path, offset, EVENTS_PIECE_BYTES, &text, err))
            return false;
        bool is_last = text.n - kept < EVENTS_PIECE_BYTES;
        str rest = buf_str(&text);
        if (offset == 0 && str_starts(rest, S("\xef\xbb\xbf")))
            rest = str_skip(rest, 3);
        for (str line, after; str_cut(rest, '\n', &line, &after); rest = after) {
            line_number++;
            if (str_trim(line).n == 0)
                continue;
            if (!json_check(line, NULL))
                return err_set(err, ERR_SYNTAX, "%.*s:%zu: this line is not a whole JSON event",
                               STR(path), line_number);
            buf_clear(&skipped);
            if (count++ == 0 || str_contains(line, S("\"notification\"")))
                json_put_raw(w, line);
            else
                buf_put(&skipped, line);
        }
        buf_remove_front(&text, text.n - rest.n);
        if (w->out->n + text.n > SHADOW_EVENTS_BYTES_MAX)
            return err_set(
                err, ERR_LIMIT,
                "the notifications exceed %zu MiB; give only the last lines of each file",
                SHADOW_EVENTS_BYTES_MAX >> 20);
        if (is_last)
            break;
    }
    if (skipped.n)
        json_put_raw(w, buf_str(&skipped));
    return true;
}

static void put_line(struct buf *out, const struct output *o, const char *title, const json *v)
{
    buf_put(out, str_c(title));
    cell_put_data(out, o, json_str(v));
    buf_put_c(out, '\n');
}

static void put_differences(struct buf *out, const struct output *o, const json *all,
                            bool are_known)
{
    json_each (d, all) {
        if ((member(d, "explanation") != NULL) != are_known)
            continue;
        buf_put(out, are_known ? S("\nKnown: ") : S("\nUNEXPLAINED: "));
        cell_put_data(out, o, member_text(d, "kind"));
        put_line(out, o, " of ", member(d, "subject"));
        put_line(out, o, "  source: ", member(d, "source"));
        put_line(out, o, "  shadow: ", member(d, "shadow"));
        if (are_known)
            put_line(out, o, "  cause:  ", member(d, "explanation"));
        buf_printf(out, "  count:  %.0f", json_number(member(d, "count")));
        put_line(out, o, ", last at ", member(d, "lastAt"));
    }
}

static void put_integrations(struct buf *out, const struct output *o, const json *all)
{
    defer(buf_done) struct buf text = {0};
    buf_put(&text, S("Integration\tSource\tFailed At Source\tShadow\tAt Shadow's Start\n"));
    json_each (v, all) {
        cell_put(&text, o, member_text(v, "name"));
        buf_printf(&text, "%.0f\t%.0f\t%.0f\t%.0f\n", json_number(member(v, "source")),
                   json_number(member(v, "sourceFailed")), json_number(member(v, "shadow")),
                   json_number(member(v, "shadowAtStart")));
    }
    buf_put_c(out, '\n');
    cells_put_table(out, o, buf_str(&text));
}

static void put_report(struct buf *out, struct output o, const json *report)
{
    o.escapes_controls = true;
    json_each (source, member(report, "sources"))
        put_line(out, &o, "Source: ", source);
    put_line(out, &o, "Since:  ", member(report, "since"));
    put_differences(out, &o, member(report, "differences"), false);
    put_differences(out, &o, member(report, "differences"), true);
    put_integrations(out, &o, member(report, "integrations"));
    buf_put(out, S("\nNot seen:\n"));
    json_each (text, member(report, "unseen"))
        put_line(out, &o, "  ", text);
    put_line(out, &o, "\n", member(report, "summary"));
}

bool cmd_shadow(struct amtool *t, struct err *err)
{
    defer(buf_done) struct buf events = {0};
    struct json_writer w = {.out = &events};
    json_array_begin(&w);
    for (size_t i = 0; i < t->args.count; i++) {
        if (!put_events(t->env, t->args.items[i], &w, err))
            return false;
    }
    json_array_end(&w);
    struct client client;
    struct client_call call = {.op = CLIENT_GET_SHADOW};
    if (t->args.count > 0)
        call = (struct client_call){.op = CLIENT_POST_SHADOW, .body = buf_str(&events)};
    if (!client_open(&client, t, err) || !client_do(&client, &call, err))
        return false;
    struct output o = output_of(t);
    if (o.kind == OUTPUT_JSON)
        cells_put_json(&t->out, call.value);
    else
        put_report(&t->out, o, call.value);
    return str_eq(member_text(call.value, "verdict"), S("same"));
}
