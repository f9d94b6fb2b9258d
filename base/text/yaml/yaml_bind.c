// SPDX-License-Identifier: Apache-2.0
#include "base/text/yaml/yaml_bind.h"

#include "base/core/strings/quote.h"
#include "base/text/unicode.h"
#include "base/text/web/shown_url.h"

#define VALUE_SHOWN_BYTES 10 // longer values are cut to VALUE_CUT_BYTES and "..."
#define VALUE_CUT_BYTES   7
#define KEY_SHOWN_BYTES   1024

static bool is_stopped(const struct yaml_binder *b)
{
    return b->error.code != ERR_NONE;
}

// ---- problems ------------------------------------------------------------------------------

static bool add_problem(struct yaml_binder *b, const struct yaml_error *e)
{
    if (b->problem_count++ == 0 && !is_stopped(b))
        b->kind = e->kind;
    if (b->on_error) {
        b->on_error(b, e);
    } else {
        buf_printf(&b->problems, "\n  line %u: ", e->node->line);
        buf_put(&b->problems, e->text);
    }
    return false;
}

bool yaml_problem(struct yaml_binder *b, const struct yaml_node *node, const char *fmt, ...)
{
    char text[ERR_TEXT_BYTES];
    va_list args;
    va_start(args, fmt);
    int n = message_vprint(text, sizeof(text), fmt, args);
    va_end(args);
    str shown = str_from(text, n > 0 ? MIN((size_t)n, sizeof(text) - 1) : 0);
    return add_problem(b, &(struct yaml_error){.node = node, .text = shown});
}

struct expectation {
    const char *words;
    enum mistake kind; // of finding something else
};

static struct expectation expectation_of(enum yaml_expected expected, const struct yaml_node *found)
{
    bool is_list = found->kind == YAML_SEQUENCE;
    switch (expected) {
    case YAML_EXPECT_VALUE:
        return (struct expectation){"a single value",
                                    is_list ? MISTAKE_LIST_FOR_VALUE : MISTAKE_MAPPING_FOR_VALUE};
    case YAML_EXPECT_BOOL:
        return (struct expectation){"true or false", MISTAKE_NOT_BOOL};
    case YAML_EXPECT_INT:
        return (struct expectation){"a whole number", MISTAKE_NOT_INT};
    case YAML_EXPECT_UINT:
        return (struct expectation){"a whole number that is not negative", MISTAKE_NOT_UINT};
    case YAML_EXPECT_NUMBER:
        return (struct expectation){"a number", MISTAKE_NOT_NUMBER};
    case YAML_EXPECT_DURATION:
        return (struct expectation){"a duration", MISTAKE_DURATION};
    case YAML_EXPECT_MATCHER:
        return (struct expectation){"a matcher", MISTAKE_MATCHER};
    case YAML_EXPECT_LIST:
        return (struct expectation){"a list", MISTAKE_NOT_LIST};
    case YAML_EXPECT_MAPPING:
        return (struct expectation){"a mapping",
                                    is_list ? MISTAKE_LIST_FOR_MAPPING : MISTAKE_VALUE_FOR_MAPPING};
    }
    unreachable();
}

// Quotes make "5" a text and no number, so the error says when a scalar is a text.
static void put_scalar(struct buf *out, const struct yaml_node *node, struct arena *mem)
{
    str shown = yaml_shown_value(node, mem);
    if (shown.n > VALUE_SHOWN_BYTES)
        shown = arena_printf(mem, "%.*s...", STR(str_slice(shown, 0, VALUE_CUT_BYTES)));
    if (str_eq(yaml_short_tag(node), S("!!str")))
        buf_put(out, S("the text "));
    buf_put_quoted(out, shown);
}

static void put_found(struct buf *out, const struct yaml_node *node, struct arena *mem)
{
    buf_put(out, S(", but found "));
    switch (node->kind) {
    case YAML_NULL:
        buf_put(out, S("no value"));
        break;
    case YAML_SCALAR:
        put_scalar(out, node, mem);
        break;
    case YAML_SEQUENCE:
        buf_put(out, S("a list"));
        break;
    case YAML_MAPPING:
        buf_put(out, S("a mapping"));
        break;
    }
}

// `words` may be NULL. Otherwise they replace the usual words for `expected`.
static bool report_type(struct yaml_binder *b, const struct yaml_node *node,
                        enum yaml_expected expected, const char *words)
{
    struct expectation usual = expectation_of(expected, node);
    defer(buf_done) struct buf text = {.max = ERR_TEXT_BYTES};
    buf_printf(&text, "expected %s", words ?: usual.words);
    if (!b->hides_values || node->kind != YAML_SCALAR)
        put_found(&text, node, b->mem);
    return add_problem(
        b, &(struct yaml_error){
               .node = node, .kind = usual.kind, .is_wrong_type = true, .text = buf_str(&text)});
}

bool yaml_problem_type(struct yaml_binder *b, const struct yaml_node *node,
                       enum yaml_expected expected)
{
    return report_type(b, node, expected, NULL);
}

// Completes `e` with a text such as: unknown key "foo".
static bool report_key(struct yaml_binder *b, struct yaml_error e, const char *adjective,
                       const struct yaml_node *key)
{
    defer(buf_done) struct buf text = {0};
    buf_printf(&text, "%s key ", adjective);
    buf_put_quoted(&text, str_slice(yaml_shown_key(key, b->mem), 0, KEY_SHOWN_BYTES));
    e.text = buf_str(&text);
    return add_problem(b, &e);
}

static bool report_repeated(struct yaml_binder *b, const struct yaml_node *at,
                            const struct yaml_node *key)
{
    return report_key(b, (struct yaml_error){.node = at, .kind = MISTAKE_REPEATED_KEY}, "duplicate",
                      key);
}

bool yaml_problem_repeated(struct yaml_binder *b, const struct yaml_member *m)
{
    return report_repeated(b, m->value, m->key);
}

PRINTF(3, 0) static void stop(struct yaml_binder *b, enum mistake kind, const char *fmt,
                              va_list args)
{
    if (is_stopped(b))
        return; // keep the first error
    char text[ERR_TEXT_BYTES];
    message_vprint(text, sizeof(text), fmt, args);
    b->kind = kind;
    err_set(&b->error, ERR_INVALID, "%s", text);
}

bool yaml_fail(struct yaml_binder *b, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    stop(b, MISTAKE_OTHER, fmt, args);
    va_end(args);
    return false;
}

bool yaml_fail_as(struct yaml_binder *b, enum mistake kind, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    stop(b, kind, fmt, args);
    va_end(args);
    return false;
}

bool yaml_fail_err(struct yaml_binder *b, const struct err *err)
{
    return yaml_fail_err_as(b, MISTAKE_OTHER, err);
}

bool yaml_fail_err_as(struct yaml_binder *b, enum mistake kind, const struct err *err)
{
    return yaml_fail_as(b, kind, "%.*s", STR(err_str(err)));
}

// An interrupted binding is no mistake in the file.
static bool pass_checkpoint(struct yaml_binder *b, size_t bytes)
{
    if (checkpoint_pass(b->checkpoint, bytes, &b->error))
        return true;
    b->kind = MISTAKE_OTHER;
    return false;
}

bool yaml_recover(struct yaml_binder *b)
{
    if (is_stopped(b) && b->on_error) {
        add_problem(
            b, &(struct yaml_error){.node = b->at, .kind = b->kind, .text = err_str(&b->error)});
        err_clear(&b->error);
    }
    return !is_stopped(b);
}

// ---- scalars and their containers ----------------------------------------------------------

static bool bind_str(struct yaml_binder *b, const struct yaml_node *node, str *to)
{
    return yaml_to_str(node, to) || yaml_problem_type(b, node, YAML_EXPECT_VALUE);
}

static bool bind_strs(struct yaml_binder *b, const struct yaml_node *node,
                      const struct yaml_field *f, struct str_list *to)
{
    if (node->kind != YAML_SEQUENCE)
        return report_type(b, node, YAML_EXPECT_LIST, f->expected);
    to->items = arena_array(b->mem, str, node->count);
    to->count = 0;
    yaml_each (i, node)
        if (bind_str(b, node->items[i], &to->items[to->count]))
            to->count++;
    return true;
}

static int compare_pairs(const void *a, const void *b)
{
    const struct yaml_str_pair *x = a, *y = b;
    return str_cmp(x->key, y->key);
}

void yaml_str_map_sort(struct yaml_str_map *map)
{
    if (map->count)
        qsort(map->items, map->count, sizeof(*map->items), compare_pairs);
}

bool str_list_has(struct str_list list, str item)
{
    for (size_t i = 0; i < list.count; i++) {
        if (str_eq(list.items[i], item))
            return true;
    }
    return false;
}

const str *yaml_str_map_find(const struct yaml_str_map *map, str key)
{
    for (size_t i = 0; i < map->count; i++) {
        if (str_eq(map->items[i].key, key))
            return &map->items[i].value;
    }
    return NULL;
}

struct yaml_str_map yaml_str_map_merge(struct yaml_str_map under, struct yaml_str_map over,
                                       struct arena *mem)
{
    if (under.count == 0 || over.count == 0)
        return under.count ? under : over;
    struct yaml_str_map merged = {
        .items = arena_array(mem, struct yaml_str_pair, under.count + over.count)};
    size_t u = 0, o = 0;
    while (u < under.count || o < over.count) {
        int order = u == under.count  ? 1
                    : o == over.count ? -1
                                      : str_cmp(under.items[u].key, over.items[o].key);
        merged.items[merged.count++] = order < 0 ? under.items[u] : over.items[o];
        u += order <= 0;
        o += order >= 0;
    }
    return merged;
}

static bool bind_str_map(struct yaml_binder *b, const struct yaml_node *node,
                         const struct yaml_field *f, struct yaml_str_map *to)
{
    if (node->kind != YAML_MAPPING)
        return report_type(b, node, YAML_EXPECT_MAPPING, f->expected);
    struct yaml_str_map held = *to;
    to->items = arena_array(b->mem, struct yaml_str_pair, node->count);
    to->count = 0;
    yaml_each (i, node) {
        const struct yaml_member *m = &node->members[i];
        struct yaml_str_pair *pair = &to->items[to->count];
        if (!bind_str(b, m->key, &pair->key) || !bind_str(b, m->value, &pair->value))
            continue;
        if (m->is_repeated)
            yaml_problem_repeated(b, m);
        else
            to->count += !m->is_replaced;
    }
    yaml_str_map_sort(to);
    *to = yaml_str_map_merge(held, *to, b->mem); // the field may occur twice
    return true;
}

static bool bind_node(struct yaml_binder *b, const struct yaml_node *node,
                      const struct yaml_node **to)
{
    if (node->kind == YAML_SEQUENCE)
        yaml_each (i, node)
            bind_node(b, node->items[i], to);
    if (node->kind == YAML_MAPPING)
        yaml_each (i, node) {
            bind_node(b, node->members[i].value, to);
            if (node->members[i].is_repeated)
                yaml_problem_repeated(b, &node->members[i]);
        }
    *to = node;
    return true;
}

// ---- structs and lists of them -------------------------------------------------------------

static bool bind_list(struct yaml_binder *b, const struct yaml_node *node,
                      const struct yaml_field *f, struct yaml_list *to)
{
    if (node->kind != YAML_SEQUENCE)
        return report_type(b, node, YAML_EXPECT_LIST, f->expected);
    bool is_of_ptrs = f->type == YAML_T_PTR_LIST;
    size_t item_bytes = is_of_ptrs ? sizeof(void *) : f->sub->bytes;
    if (!pass_checkpoint(b, node->count * item_bytes))
        return false;
    to->items = arena_array_bytes(b->mem, node->count, item_bytes);
    to->count = 0;
    yaml_each (i, node) {
        if (!pass_checkpoint(b, 0))
            return false;
        void *slot = (char *)to->items + to->count * item_bytes, *item = slot;
        const struct yaml_node *value = node->items[i];
        bool is_null_ptr = is_of_ptrs && value->kind == YAML_NULL;
        if (is_of_ptrs && !is_null_ptr)
            item = *(void **)slot = arena_alloc(b->mem, f->sub->bytes);
        bool ok = is_null_ptr || yaml_bind_struct(b, value, f->sub, item);
        if (is_stopped(b))
            return false;
        if (!ok)
            memset(slot, 0, item_bytes);
        to->count += ok || b->on_error;
    }
    return true;
}

static bool bind_ptr(struct yaml_binder *b, const struct yaml_node *node,
                     const struct yaml_struct *type, void **to)
{
    void *made = arena_alloc(b->mem, type->bytes);
    bool ok = yaml_bind_struct(b, node, type, made);
    *to = made;
    return ok;
}

static bool bind_value(struct yaml_binder *b, const struct yaml_node *node,
                       const struct yaml_field *f, void *to)
{
    switch (f->type) {
    case YAML_T_STR:
    case YAML_T_SECRET:
        if (!bind_str(b, node, to))
            return false;
        if (f->name && str_ends(str_c(f->name), S("_file")))
            *(str *)to = path_without_secret(*(str *)to, !b->files_are_local);
        return true;
    case YAML_T_BOOL:
        return yaml_to_bool(node, to) || yaml_problem_type(b, node, YAML_EXPECT_BOOL);
    case YAML_T_INT:
        return yaml_to_i64(node, to) || yaml_problem_type(b, node, YAML_EXPECT_INT);
    case YAML_T_UINT:
        return yaml_to_u64(node, to) || yaml_problem_type(b, node, YAML_EXPECT_UINT);
    case YAML_T_FLOAT:
        return yaml_to_f64(node, to) || yaml_problem_type(b, node, YAML_EXPECT_NUMBER);
    case YAML_T_STRS:
        return bind_strs(b, node, f, to);
    case YAML_T_STR_MAP:
        return bind_str_map(b, node, f, to);
    case YAML_T_STRUCT:
        return yaml_bind_struct(b, node, f->sub, to);
    case YAML_T_PTR:
        return bind_ptr(b, node, f->sub, to);
    case YAML_T_LIST:
    case YAML_T_PTR_LIST:
        return bind_list(b, node, f, to);
    case YAML_T_CUSTOM:
        return f->bind(b, node, to);
    case YAML_T_NODE:
        if (f->is_mapping && node->kind != YAML_MAPPING)
            return yaml_problem_type(b, node, YAML_EXPECT_MAPPING);
        return bind_node(b, node, to);
    }
    return false;
}

// Most names differ in their first letter, and then need not be measured.
static bool has_name(const struct yaml_field *f, str name)
{
    return name.n > 0 && f->name[0] == name.p[0] && str_eq(str_c(f->name), name);
}

// Finds a field by name, also in inline structs. Adds the offset of the struct that contains the
// field to *offset.
static const struct yaml_field *find_field(const struct yaml_struct *type, str name, size_t *offset)
{
    for (const struct yaml_field *f = type->fields; f->name; f++) {
        if (!f->is_inline && has_name(f, name))
            return f;
        const struct yaml_field *inner = f->is_inline ? find_field(f->sub, name, offset) : NULL;
        if (inner) {
            *offset += f->offset;
            return inner;
        }
    }
    return NULL;
}

const struct yaml_field *yaml_struct_field(const struct yaml_struct *type, str key)
{
    size_t offset = 0;
    return find_field(type, key, &offset);
}

static void bind_unknown(struct yaml_binder *b, const struct yaml_struct *type,
                         const struct yaml_node *key, void *to)
{
    struct yaml_error e = {.node = key, .kind = MISTAKE_UNKNOWN_KEY, .unknown_in = type};
    if (b->on_unknown)
        b->on_unknown(b, type, key, to);
    else if (!b->unknown_keys_are_fine)
        report_key(b, e, "unknown", key);
}

static void bind_member(struct yaml_binder *b, const struct yaml_struct *type,
                        const struct yaml_member *m, void *to)
{
    str name;
    if (!bind_str(b, m->key, &name))
        return;
    size_t offset = 0;
    const struct yaml_field *f = find_field(type, name, &offset);
    char *owner = (char *)to + offset;
    if (!f) {
        bind_unknown(b, type, m->key, to);
        return;
    }
    if (m->is_repeated) {
        report_repeated(b, m->key, m->key);
        return;
    }
    if (f->seen_end)
        *(bool *)(owner + f->seen_end - 1) = m->value->kind != YAML_NULL;
    if (m->value->kind == YAML_NULL) {
        memset(owner + f->offset, 0, f->bytes);
        return;
    }
    b->at = m->value;
    bind_value(b, m->value, f, owner + f->offset);
}

static void set_inline_defaults(struct yaml_binder *b, const struct yaml_struct *type, char *to)
{
    for (const struct yaml_field *f = type->fields; f->name; f++) {
        if (!f->is_inline)
            continue;
        if (f->sub->set_defaults)
            f->sub->set_defaults(b, to + f->offset);
        set_inline_defaults(b, f->sub, to + f->offset);
    }
}

static void keep_node(const struct yaml_struct *type, const struct yaml_node *node, char *to)
{
    if (type->node_end)
        *(const struct yaml_node **)(to + type->node_end - 1) = node;
}

bool yaml_bind_struct(struct yaml_binder *b, const struct yaml_node *node,
                      const struct yaml_struct *type, void *to)
{
    if (is_stopped(b))
        return false;
    if (node->kind == YAML_NULL) {
        memset(to, 0, type->bytes);
        keep_node(type, node, to);
        return true;
    }
    set_inline_defaults(b, type, to);
    if (type->set_defaults)
        type->set_defaults(b, to);
    if (node->kind != YAML_MAPPING)
        return yaml_problem_type(b, node, YAML_EXPECT_MAPPING);
    keep_node(type, node, to);

    bool survives = b->on_error && type->survives_errors;
    size_t problems_before = b->problem_count;
    yaml_each (i, node) {
        bind_member(b, type, &node->members[i], to);
        if (!yaml_recover(b))
            return false;
    }
    if (b->problem_count != problems_before && !survives)
        return false;
    b->at = node;
    bool ok = !type->check || type->check(b, node, to);
    return yaml_recover(b) && (ok || survives);
}

bool yaml_bind(struct yaml_binder *b, const struct yaml_node *node, const struct yaml_struct *type,
               void *to, struct err *err)
{
    b->problems = (struct buf){.max = YAML_PROBLEMS_BYTES_MAX};
    b->problem_count = 0;
    b->kind = MISTAKE_OTHER;
    err_clear(&b->error);
    if (node->kind != YAML_NULL) // an empty file leaves the struct unchanged
        yaml_bind_struct(b, node, type, to);
    defer(buf_done) struct buf problems = b->problems;
    b->problems = (struct buf){0};
    if (is_stopped(b))
        return err_set(err, b->error.code, "%.*s", STR(err_str(&b->error)));
    if (b->problem_count)
        return err_set(err, ERR_SYNTAX, "yaml: unmarshal errors:%.*s", STR(buf_str(&problems)));
    return true;
}
