// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/config/finding.h"

#include "base/text/json/json_writer.h"
#include "base/text/yaml/yaml_print.h"
#include "base/text/yaml/yaml_types.h"

// ---- places ------------------------------------------------------------------------------------

// The way from the top of a file down to a node.
struct descent {
    struct buf key;
    const struct yaml_struct *type;   // the table of the current mapping; NULL below a leaf field
    const struct yaml_member *member; // the last step, unless that was into an item of a list
    bool is_in_routing;               // in a section that has no secrets
    bool is_secret;
};

static bool is_before(uint32_t line, uint32_t column, uint32_t other_line, uint32_t other_column)
{
    return line != other_line ? line < other_line : column < other_column;
}

static bool begins_before(const struct yaml_node *a, const struct yaml_node *b)
{
    return is_before(a->line, a->column, b->line, b->column);
}

static bool contains(const struct yaml_node *outer, const struct yaml_node *node)
{
    if (outer->kind != YAML_MAPPING && outer->kind != YAML_SEQUENCE)
        return outer == node;
    return !begins_before(node, outer) &&
           is_before(node->line, node->column, outer->end_line, outer->end_column);
}

// A field with its own printer may hide a part of its value, such as the password in a URL.
static bool may_be_secret(const struct yaml_field *f)
{
    return f->type == YAML_T_SECRET ||
           (f->print && f->print != yaml_print_dur_prometheus && f->print != yaml_print_dur_go);
}

#define ROUTING_SECTIONS "route routes inhibit_rules time_intervals mute_time_intervals"

static void enter_member(struct descent *d, const struct yaml_member *m)
{
    d->is_in_routing =
        d->is_in_routing || (d->key.n == 0 && str_is_one_of(m->key->text, ROUTING_SECTIONS));
    buf_put(&d->key, d->key.n ? S(".") : S(""));
    buf_put(&d->key, yaml_shown_key(m->key, d->key.mem));
    d->member = m;
    if (!d->type) { // the user chooses the keys here, as in a payload
        d->is_secret |= !d->is_in_routing && yaml_is_credential_key(m->key->text);
        return;
    }
    const struct yaml_field *f = yaml_struct_field(d->type, m->key->text);
    d->is_secret = !f || (!d->is_in_routing && may_be_secret(f)); // "pasword" is a secret too
    d->type = f ? f->sub : NULL;
}

// Returns the index of the child of `from` that contains the node. An empty value at the end of a
// container lies beyond the container's end, so the default is the last child that begins before
// it.
static size_t find_child(const struct yaml_node *from, const struct yaml_node *node)
{
    size_t last = from->count;
    yaml_each (i, from) {
        const struct yaml_member *m = from->kind == YAML_MAPPING ? &from->members[i] : NULL;
        const struct yaml_node *child = m ? m->value : from->items[i];
        if (contains(child, node) || (m && m->key == node))
            return i;
        if (node->kind == YAML_NULL && begins_before(child, node))
            last = i;
    }
    return last;
}

// Takes one step towards the node. Returns NULL if there is none.
static const struct yaml_node *descend(struct descent *d, const struct yaml_node *from,
                                       const struct yaml_node *node)
{
    size_t i = find_child(from, node);
    if (i == from->count)
        return NULL;
    if (from->kind == YAML_MAPPING) {
        enter_member(d, &from->members[i]);
        return from->members[i].key == node ? node : from->members[i].value;
    }
    buf_printf(&d->key, "[%zu]", i);
    d->member = NULL;
    return from->items[i];
}

static void put_value(struct buf *out, const struct descent *d, const struct yaml_node *value)
{
    str first_line, rest;
    bool has_quotes = !value->is_plain && !value->is_expanded && value->style == YAML_STYLE_FLOW;
    const char *quote = has_quotes ? "'" : "";
    str text = value->written.n ? value->written : value->text;
    bool is_cut = str_cut(d->is_in_routing ? text : yaml_shown_value(value, out->mem), '\n',
                          &first_line, &rest);
    if (d->is_secret)
        buf_put(out, S(YAML_SECRET_TEXT));
    else
        buf_printf(out, "%s%.*s%s%s", quote, STR(first_line), is_cut ? "..." : "", quote);
}

// Rebuilds the line of `node` as "key: value" or "- value". A mapping shows its first member.
static struct diagnostic_place excerpt(struct descent *d, const struct yaml_node *node,
                                       struct arena *mem)
{
    struct diagnostic_place at = {.line = node->line, .column = node->column};
    struct buf text = {.mem = mem};
    buf_put(&text, !d->member && d->key.n ? S("- ") : S(""));
    if (node->kind == YAML_MAPPING && node->count && node->members[0].key->kind == YAML_SCALAR &&
        node->members[0].key->line == node->line) {
        enter_member(d, &node->members[0]);
        node = d->member->key;
    }
    const struct yaml_node *value = d->member ? d->member->value : node;
    if (d->member && d->member->key->line == node->line) {
        at.begin = text.n;
        str key = yaml_shown_key(d->member->key, mem);
        at.end = at.begin + key.n;
        buf_printf(&text, "%.*s: ", STR(key));
    }
    size_t begin = text.n;
    if (value->kind == YAML_SCALAR && value->line == node->line && (value == node || !d->is_secret))
        put_value(&text, d, value);
    if (value == node && text.n > begin) {
        at.begin = begin;
        at.end = text.n;
    }
    at.text = at.end > at.begin ? str_trim_right(buf_str(&text), ' ') : S("");
    at.end = MIN(at.end, at.text.n);
    at.begin = MIN(at.begin, at.end);
    return at;
}

struct config_place config_locate(const struct yaml_node *node, struct arena *mem)
{
    const struct config_source *source = container_of(node->source, struct config_source, yaml);
    struct descent d = {.key = {.mem = mem}, .type = source->type};
    const struct yaml_node *at = source->yaml.root;
    while (at && at != node)
        at = descend(&d, at, node);
    // A scalar where a mapping belongs, or one that a merge key has replaced, has no field.
    d.is_secret = d.is_secret || !at || (d.type && !d.is_in_routing && node->kind == YAML_SCALAR);
    struct config_place place = {.key = arena_str(mem, buf_str(&d.key)), .is_secret = d.is_secret};
    place.shown = at ? excerpt(&d, node, mem)
                     : (struct diagnostic_place){.line = node->line, .column = node->column};
    return place;
}

str config_place_text(const struct yaml_node *node, struct arena *mem)
{
    str path = node->source->path;
    return arena_printf(mem, "%.*s%s%u", STR(path), path.n ? ":" : "line ", node->line);
}

const struct yaml_node *config_key_node(const struct yaml_node *mapping, const char *key)
{
    for (size_t i = 0; mapping->kind == YAML_MAPPING && i < mapping->count; i++) {
        if (str_eq(mapping->members[i].key->text, str_c(key)))
            return mapping->members[i].key;
    }
    return mapping;
}

// ---- the list ----------------------------------------------------------------------------------

void config_findings_add(struct config_findings *list, const struct yaml_node *node,
                         struct diagnostic d)
{
    struct arena *mem = &list->mem;
    struct config_place place = {.shown = d.place};
    if (node) {
        place = config_locate(node, mem);
        d.file = node->source->path;
    }
    d.place = place.shown;
    d.file = arena_str(mem, d.file);
    d.check = arena_str(mem, d.check);
    d.message = arena_str(mem, d.message);
    d.advice = arena_str(mem, d.advice);
    vec_push_in(list, mem, (struct config_finding){d, place.key, list->count});
}

void config_findings_add_error(struct config_findings *list, const struct yaml_node *node,
                               struct diagnostic d)
{
    if (config_findings_count(list, DIAGNOSTIC_ERROR) >= CONFIG_ERRORS_MAX)
        return;
    for (size_t i = 0; node && i < list->count; i++) {
        const struct diagnostic *earlier = &list->items[i].diagnostic;
        if (earlier->place.line == node->line && earlier->place.column == node->column &&
            str_eq(earlier->file, node->source->path) &&
            (node->written.n || str_eq(earlier->message, d.message)))
            return;
    }
    d.level = DIAGNOSTIC_ERROR;
    d.check = S("load");
    config_findings_add(list, node, d);
}

void config_findings_done(struct config_findings *list)
{
    arena_done(&list->mem);
    *list = (struct config_findings){0};
}

size_t config_findings_count(const struct config_findings *list, enum diagnostic_level level)
{
    size_t count = 0;
    for (size_t i = 0; i < list->count; i++)
        count += list->items[i].diagnostic.level == level;
    return count;
}

static int compare_findings(const void *x, const void *y)
{
    const struct config_finding *a = x, *b = y;
    const struct diagnostic_place *p = &a->diagnostic.place, *q = &b->diagnostic.place;
    if (!str_eq(a->diagnostic.file, b->diagnostic.file))
        return str_cmp(a->diagnostic.file, b->diagnostic.file);
    if (p->line != q->line || p->column != q->column)
        return is_before(p->line, p->column, q->line, q->column) ? -1 : 1;
    return (a->number > b->number) - (a->number < b->number);
}

void config_findings_sort(struct config_findings *list)
{
    if (list->count)
        qsort(list->items, list->count, sizeof(*list->items), compare_findings);
}

// ---- output ------------------------------------------------------------------------------------

void config_finding_put(const struct config_finding *f, bool has_colours, struct buf *out)
{
    struct diagnostic d = f->diagnostic;
    defer(buf_done) struct buf message = {0};
    buf_put(&message, f->key);
    buf_put(&message, f->key.n ? S(": ") : S(""));
    buf_put(&message, d.message);
    d.message = buf_str(&message);
    d.file = d.file.n ? d.file : S("<server>");
    diagnostic_put(&d, has_colours, out);
}

void config_finding_put_json(struct json_writer *w, const struct config_finding *f)
{
    const struct diagnostic *d = &f->diagnostic;
    json_member_nonempty(w, "file", d->file);
    if (d->place.line)
        json_member_u64(w, "line", d->place.line);
    if (d->place.column)
        json_member_u64(w, "column", d->place.column);
    json_member_nonempty(w, "key", f->key);
    json_member_str(w, "check", d->check);
    json_member_str(w, "severity", diagnostic_level_name(d->level));
    json_member_str(w, "message", d->message);
    json_member_nonempty(w, "advice", d->advice);
}
