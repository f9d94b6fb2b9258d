// SPDX-License-Identifier: Apache-2.0
#include "vmalert/tool/lint_report.h"

#include "base/core/alloc.h"
#include "base/core/controls.h"
#include "base/core/utf8.h"
#include "base/core/vec.h"
#include "base/text/json/json_writer.h"
#include "base/text/terminal.h"

#define EXCERPT_CHARS_MAX 110 // A longer line is cut down to the part around the span.
#define CONTEXT_CHARS     30  // the minimum shown on each side of the span

static enum lint_severity severity_of(const struct lint_entry *e)
{
    return e->finding ? e->finding->severity : LINT_ERROR;
}

void lint_report_add(struct lint_report *r, struct lint_entry entry)
{
    if (entry.finding) {
        entry.check = lint_check_name(entry.finding->check);
        entry.message = entry.finding->message;
    }
    entry.number = r->count;
    vec_push(r, entry);
    r->by_severity[severity_of(&entry)]++;
}

void lint_report_done(struct lint_report *r)
{
    mem_free(r->items);
    *r = (struct lint_report){0};
}

static int compare_entries(const void *x, const void *y)
{
    const struct lint_entry *a = x, *b = y;
    if (!str_eq(a->file, b->file))
        return a->file.n == 0 ? 1 : b->file.n == 0 ? -1 : str_cmp(a->file, b->file);
    if (a->place.line != b->place.line)
        return a->place.line < b->place.line ? -1 : 1;
    if (a->place.column != b->place.column)
        return a->place.column < b->place.column ? -1 : 1;
    return (a->number > b->number) - (a->number < b->number);
}

static void sort_entries(struct lint_report *r)
{
    if (r->count)
        qsort(r->items, r->count, sizeof(*r->items), compare_entries);
}

// ---- text --------------------------------------------------------------------------------------

struct printer {
    struct buf *out;
    bool has_colours;
};

static const enum paint SEVERITY_PAINTS[] = {
    [LINT_INFO] = PAINT_GREEN, [LINT_WARNING] = PAINT_YELLOW, [LINT_ERROR] = PAINT_RED};

static void paint(struct printer *p, size_t from, enum paint colour)
{
    terminal_paint(p->out, from, p->has_colours ? colour : PAINT_NONE);
}

// Appends the text with tabs expanded and control characters escaped. Returns its width in columns.
static size_t put_shown(struct buf *out, str text)
{
    size_t from = out->n;
    for (str before; text.n;) {
        bool has_tab = str_cut(text, '\t', &before, &text);
        buf_put_without_controls(out, before, CONTROLS_ONE_LINE);
        buf_put(out, has_tab ? S("    ") : S(""));
    }
    return terminal_columns(str_skip(buf_str(out), from));
}

// Returns up to *chars characters from the start or end of the text, and subtracts their number
// from *chars.
static str take_chars(str text, bool from_end, size_t *chars)
{
    size_t n = 0;
    for (size_t bytes = 0; n<text.n && * chars> 0; n += bytes, --*chars) {
        if (from_end)
            utf8_decode_last(str_slice(text, 0, text.n - n), &bytes);
        else
            utf8_decode(str_skip(text, n), &bytes);
    }
    return from_end ? str_skip(text, text.n - n) : str_slice(text, 0, n);
}

// Prints the source line with the finding underlined:
//     12 |     summary: "{{ $labels.pod }}"
//        |                  ^~~~~~~~~~~
static void put_excerpt(struct printer *p, const struct lint_entry *e)
{
    const struct lint_place *at = &e->place;
    str all_before = str_slice(at->text, 0, at->begin), rest = str_skip(at->text, at->begin);
    size_t room = EXCERPT_CHARS_MAX - CONTEXT_CHARS, reserved = CONTEXT_CHARS;
    str span = take_chars(str_slice(rest, 0, at->end - at->begin), false, &room);
    size_t room_after = MIN(room, (size_t)CONTEXT_CHARS);
    reserved += room - room_after;
    str before = take_chars(all_before, true, &reserved);
    room_after += reserved;
    str after = take_chars(str_skip(rest, span.n), false, &room_after);

    size_t from = p->out->n;
    buf_printf(p->out, "%5u ", at->line);
    size_t margin = p->out->n - from;
    buf_put(p->out, S("| "));
    size_t indent = put_shown(p->out, before.n < all_before.n ? S("...") : S(""));
    indent += put_shown(p->out, before);
    size_t width = put_shown(p->out, span);
    put_shown(p->out, after);
    buf_put(p->out, span.n + after.n < rest.n ? S("...\n") : S("\n"));

    buf_put_fill(p->out, ' ', margin);
    buf_put(p->out, S("| "));
    buf_put_fill(p->out, ' ', indent);
    from = p->out->n;
    buf_put_c(p->out, '^');
    buf_put_fill(p->out, '~', MAX(width, (size_t)1) - 1);
    paint(p, from, SEVERITY_PAINTS[severity_of(e)]);
    buf_put_c(p->out, '\n');
}

static void put_entry(struct printer *p, const struct lint_entry *e)
{
    struct buf *out = p->out;
    size_t from = out->n;
    put_shown(out, e->file.n ? e->file : S("vmalert-tool"));
    if (e->place.line)
        buf_printf(out, ":%u", e->place.line);
    if (e->place.column)
        buf_printf(out, ":%u", e->place.column);
    buf_put_c(out, ':');
    paint(p, from, PAINT_BOLD);
    buf_put_c(out, ' ');
    from = out->n;
    buf_printf(out, "%.*s:", STR(lint_severity_name(severity_of(e))));
    paint(p, from, SEVERITY_PAINTS[severity_of(e)]);
    buf_put_c(out, ' ');
    put_shown(out, e->message);
    buf_printf(out, " [%.*s]\n", STR(e->check));
    if (e->place.text.n)
        put_excerpt(p, e);
    if (e->finding && e->finding->advice.n) {
        buf_put(out, S("      = help: "));
        put_shown(out, e->finding->advice);
        buf_put_c(out, '\n');
    }
    buf_put_c(out, '\n');
}

static void put_count(struct buf *out, size_t count, const char *noun)
{
    buf_printf(out, "%zu %s%s", count, noun, count == 1 ? "" : "s");
}

void lint_report_put_text(struct lint_report *r, bool has_colours, struct buf *out)
{
    struct printer p = {out, has_colours};
    sort_entries(r);
    for (size_t i = 0; i < r->count; i++)
        put_entry(&p, &r->items[i]);
    size_t from = out->n;
    buf_put(out, S("Checked "));
    put_count(out, r->rule_count, "rule");
    buf_put(out, S(" in "));
    put_count(out, r->file_count, "file");
    buf_put(out, S(": "));
    put_count(out, r->by_severity[LINT_ERROR], "error");
    buf_put(out, S(", "));
    put_count(out, r->by_severity[LINT_WARNING], "warning");
    buf_put(out, S(".\n"));
    paint(&p, from, PAINT_BOLD);
}

// ---- JSON --------------------------------------------------------------------------------------

static void put_entry_json(struct json_writer *w, const struct lint_entry *e)
{
    const struct lint_place *at = &e->place;
    json_object_begin(w);
    json_member_nonempty(w, "file", e->file);
    if (at->line)
        json_member_u64(w, "line", at->line);
    if (at->column) {
        json_member_u64(w, "column", at->column);
        json_member_u64(w, "endColumn",
                        at->column + utf8_count(str_slice(at->text, at->begin, at->end)));
    }
    if (e->finding) {
        json_member_str(w, "group", e->finding->group->name);
        json_member_str(w, "rule", e->finding->rule->name);
        lint_finding_put_json(w, e->finding);
    } else {
        json_member_str(w, "check", e->check);
        json_member_str(w, "severity", lint_severity_name(LINT_ERROR));
        json_member_str(w, "message", e->message);
    }
    json_object_end(w);
}

void lint_report_put_json(struct lint_report *r, struct buf *out)
{
    defer(buf_done) struct buf json = {0};
    struct json_writer w = {.out = &json};
    sort_entries(r);
    json_object_begin(&w);
    json_member_u64(&w, "files", r->file_count);
    json_member_u64(&w, "rules", r->rule_count);
    json_member_u64(&w, "errors", r->by_severity[LINT_ERROR]);
    json_member_u64(&w, "warnings", r->by_severity[LINT_WARNING]);
    json_member_array(&w, "findings");
    for (size_t i = 0; i < r->count; i++)
        put_entry_json(&w, &r->items[i]);
    json_array_end(&w);
    json_object_end(&w);
    buf_put_without_controls(out, buf_str(&json), CONTROLS_ONE_LINE);
    buf_put_c(out, '\n');
}
