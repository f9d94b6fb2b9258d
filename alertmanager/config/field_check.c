// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/config/field_check.h"

#include "alertmanager/config/readable.h"
#include "alertmanager/config/receivers/kinds.h"
#include "base/text/web/secrets.h"

struct checker {
    const struct templates *sets;
    struct text_checker *texts;
    struct buf field; // the path of the current node
    str receiver;     // the current receiver's name
    bool is_secret;   // true of the current field
    struct arena mem; // holds one integration's defaults
    field_problem_fn *on_problem;
    void *owner;
};

// `node` gives the position that is reported: that of the text or, for a default, of its parent.
static void check_text(struct checker *c, const struct yaml_node *node, str text, unsigned mark)
{
    bool is_html = mark == FIELD_HTML_TEMPLATE; // HTML can fail even without template actions
    if (text.n == 0 || (!is_html && !has_template(text)))
        return;
    struct err err = ERR_INIT;
    enum text_verdict verdict =
        text_check(c->texts, is_html ? c->sets->html : c->sets->text, text, &err);
    if (verdict != TEXT_IS_GOOD && c->is_secret)
        secret_mask_err(text, &err);
    if (verdict != TEXT_IS_GOOD)
        c->on_problem(c->owner, &(struct field_problem){.file = node->source->path,
                                                        .field = buf_str(&c->field),
                                                        .receiver = c->receiver,
                                                        .line = node->line,
                                                        .column = node->column,
                                                        .error = err_str(&err),
                                                        .verdict = verdict});
}

unsigned field_mark_of(const struct yaml_struct *type, const struct yaml_node *node,
                       const struct yaml_field *f)
{
    if (!f->mark || strcmp(f->name, "message") != 0)
        return f->mark;
    const struct yaml_node *mode = yaml_get(node, S("parse_mode")),
                           *html = yaml_get(node, S("html"));
    bool is_html = false;
    if (type == &TELEGRAM_YAML)
        is_html = !mode || str_eq(mode->text, S("HTML"));
    else if (type == &PUSHOVER_YAML && html)
        yaml_to_bool(html, &is_html);
    return is_html ? FIELD_HTML_TEMPLATE : f->mark;
}

// ---- defaults -----------------------------------------------------------------------------------

static void check_default(struct checker *c, const struct yaml_node *node, const char *name,
                          str text, unsigned mark)
{
    size_t n = c->field.n;
    if (text.n == 0)
        return;
    buf_put_c(&c->field, '.');
    buf_put(&c->field, str_c(name));
    check_text(c, node, readable_default(c->sets, text), mark);
    c->field.n = n;
}

// Checks an email's default subject if it has no Subject header. That default is not in the field
// table, but is added to the headers later.
static void check_subject(struct checker *c, const struct yaml_node *node)
{
    const struct yaml_node *headers = yaml_get(node, S("headers"));
    bool is_mapping = headers && headers->kind == YAML_MAPPING;
    for (size_t i = 0; is_mapping && i < headers->count; i++) {
        if (str_eq_nocase(headers->members[i].key->text, S("subject")))
            return;
    }
    check_default(c, node, "headers.Subject", EMAIL_USUAL_SUBJECT, FIELD_TEMPLATE);
}

static void check_defaults(struct checker *c, const struct yaml_node *node,
                           const struct yaml_struct *type)
{
    struct yaml_binder binder = {.mem = &c->mem};
    char *defaults = arena_alloc(&c->mem, type->bytes);
    type->set_defaults(&binder, defaults);
    for (const struct yaml_field *f = type->fields; f->name; f++) {
        if (f->mark && f->type == YAML_T_STR && !yaml_get(node, str_c(f->name)))
            check_default(c, node, f->name, *(const str *)(defaults + f->offset),
                          field_mark_of(type, node, f));
    }
    arena_clear(&c->mem);
    if (type == &EMAIL_YAML)
        check_subject(c, node);
}

// ---- the walk ----------------------------------------------------------------------------------

// Describes the children of a node: the fields of a struct, or the values of a marked field.
struct below {
    const struct yaml_struct *type; // NULL: plain values, which all have `mark`
    unsigned mark;
};

// Describes the member `name` in *ret. Returns false if it contains nothing to check.
static bool below_member(struct below in, const struct yaml_node *node, str name, struct below *ret)
{
    *ret = in;
    if (!in.type)
        return true;
    const struct yaml_field *f = yaml_struct_field(in.type, name);
    if (!f)
        return false;
    *ret = (struct below){f->mark ? NULL : f->sub, field_mark_of(in.type, node, f)};
    return ret->type || ret->mark;
}

static void check_node(struct checker *c, const struct yaml_node *node, struct below in);

static void check_members(struct checker *c, const struct yaml_node *node, struct below in)
{
    size_t n = c->field.n;
    const struct yaml_node *name = yaml_get(node, S("name"));
    if (in.type == &CONFIG_RECEIVER_YAML)
        c->receiver = name ? name->text : S("");
    for (size_t i = 0; i < node->count; i++) {
        const struct yaml_member *m = &node->members[i];
        struct below below;
        if (!below_member(in, node, m->key->text, &below))
            continue;
        buf_put(&c->field, n ? S(".") : S(""));
        buf_put(&c->field, m->key->text);
        if (in.mark)
            check_text(c, m->key, m->key->text, in.mark);
        const struct yaml_field *f = in.type ? yaml_struct_field(in.type, m->key->text) : NULL;
        c->is_secret = f && (f->type == YAML_T_SECRET || f->print == yaml_print_secret_url);
        check_node(c, m->value, below);
        c->is_secret = false;
        c->field.n = n;
    }
    if (in.type && in.type->set_defaults)
        check_defaults(c, node, in.type);
    if (in.type == &CONFIG_RECEIVER_YAML)
        c->receiver = S("");
}

static void check_node(struct checker *c, const struct yaml_node *node, struct below in)
{
    size_t n = c->field.n;
    if (node->kind == YAML_SCALAR && in.mark)
        check_text(c, node, node->text, in.mark);
    for (size_t i = 0; node->kind == YAML_SEQUENCE && i < node->count; i++) {
        buf_put_c(&c->field, '[');
        buf_put_u64(&c->field, i);
        buf_put_c(&c->field, ']');
        check_node(c, node->items[i], in);
        c->field.n = n;
    }
    if (node->kind == YAML_MAPPING)
        check_members(c, node, in);
}

void field_check(const struct config_sources *sources, const struct templates *sets,
                 struct text_checker *texts, field_problem_fn *on_problem, void *owner)
{
    struct checker c = {.sets = sets, .texts = texts, .on_problem = on_problem, .owner = owner};
    for (size_t i = 0; i < sources->count; i++) {
        const struct config_source *s = sources->items[i];
        check_node(&c, s->yaml.root, (struct below){s->type, FIELD_IS_PLAIN});
    }
    buf_done(&c.field);
    arena_done(&c.mem);
}
