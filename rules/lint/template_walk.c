// SPDX-License-Identifier: Apache-2.0
#include "rules/lint/template_walk.h"

#include "base/text/gotpl/gotpl_tree.h"

#define VARIABLES_MAX 64 // the most variables in scope; the walk ends if there are more
#define DEPTH_MAX     64 // the deepest nesting of nodes and template calls that is followed

enum value_kind {
    VALUE_UNKNOWN,
    VALUE_ALERT,         // the template's data
    VALUE_LABELS,        // the labels of the alert, or of a sample of `query`
    VALUE_MISSING_LABEL, // `text` is the label's name
    VALUE_STRING,        // `text` is the literal, or the printf format
    VALUE_RESULT,        // a result of `query`, which may be empty
    VALUE_TESTED_RESULT, // a result that is known not to be empty
    VALUE_SAMPLE,        // an element of a result
};

enum tests { TESTS_MISSING_LABEL = 1, TESTS_RESULT = 2 };

struct value {
    enum value_kind kind;
    str text;
    str query;               // the query that a result, sample or label comes from
    const struct node *node; // where a missing label was read
    // The node that read something that changes between evaluations, such as $value; or NULL.
    const struct node *changing;
    // What `changing` read: the alert's value, the time or a sample.
    enum template_event_kind change;
    unsigned tests; // what the value tests when it is used as a condition (enum tests)
};

struct variable {
    str name;
    struct value value;
};

struct walk {
    const struct template_visitor *visitor;
    const struct tpl_set *set;
    const struct node *call; // the outermost {{ template }} that is being followed, or NULL
    struct value dot;
    struct variable variables[VARIABLES_MAX];
    size_t variable_count;
    unsigned guards; // what the enclosing conditions test (enum tests)
    size_t steps, depth;
};

static struct value eval(struct walk *w, const struct node *n);
static void walk_list(struct walk *w, const struct node *list);

static bool take_step(struct walk *w)
{
    if (w->depth > DEPTH_MAX)
        w->steps = TEMPLATE_WALK_STEPS_MAX;
    return ++w->steps < TEMPLATE_WALK_STEPS_MAX;
}

static void emit(struct walk *w, enum template_event_kind kind, const struct value *v,
                 const struct node *n)
{
    struct template_event event = {kind, v->kind == VALUE_MISSING_LABEL ? v->text : S(""), v->query,
                                   node_begin(n), node_end(n)};
    if (w->call) {
        event.begin = w->call->pos;
        event.end = w->call->pos + w->call->branch.name.n + strlen("\"\"");
    }
    if (w->steps < TEMPLATE_WALK_STEPS_MAX)
        w->visitor->on_event(w->visitor->owner, &event);
}

static void use(struct walk *w, const struct value *v)
{
    if (v->kind == VALUE_MISSING_LABEL && !(w->guards & TESTS_MISSING_LABEL))
        emit(w, TEMPLATE_USES_MISSING_LABEL, v, v->node);
}

// ---- fields and variables ----------------------------------------------------------------------

static struct value changing(enum template_event_kind change, const struct node *n)
{
    return (struct value){.changing = n, .change = change};
}

static struct value field_of(struct walk *w, struct value v, str name, const struct node *n)
{
    if (v.kind == VALUE_LABELS && w->visitor->is_missing(w->visitor->owner, v.query, name))
        return (struct value){VALUE_MISSING_LABEL, name, v.query, n, .tests = TESTS_MISSING_LABEL};
    if ((v.kind == VALUE_ALERT || (v.kind == VALUE_SAMPLE && v.query.n)) &&
        str_eq(name, S("Labels")))
        return (struct value){.kind = VALUE_LABELS, .query = v.query};
    if (v.kind == VALUE_ALERT && str_eq(name, S("Value")))
        return changing(TEMPLATE_PRINTS_VALUE, n);
    if (v.kind == VALUE_SAMPLE && (str_eq(name, S("Value")) || str_eq(name, S("Timestamp"))))
        return changing(TEMPLATE_PRINTS_SAMPLE, n);
    if (v.change == TEMPLATE_PRINTS_TIME) // now.Hour and the like change rarely
        v.changing = str_starts(name, S("Unix")) || str_eq(name, S("Sub")) ? v.changing : NULL;
    return (struct value){.changing = v.changing, .change = v.change, .tests = v.tests};
}

static struct value fields_of(struct walk *w, struct value v, const struct node *n, size_t first)
{
    for (size_t i = first; i < n->chain.name_count; i++)
        v = field_of(w, v, n->chain.names[i], n);
    return v;
}

static struct value *find_variable(struct walk *w, str name)
{
    for (size_t i = w->variable_count; i-- > 0;) {
        if (str_eq(w->variables[i].name, name))
            return &w->variables[i].value;
    }
    return NULL;
}

static struct value read_variable(struct walk *w, const struct node *n)
{
    const struct value *found = find_variable(w, n->chain.names[0]);
    struct value v = found ? *found : (struct value){0};
    if (v.changing)
        v.changing = n; // report this use, since $value is declared outside the rule's text
    return fields_of(w, v, n, 1);
}

static void declare(struct walk *w, str name, struct value v)
{
    if (w->variable_count == VARIABLES_MAX)
        w->steps = TEMPLATE_WALK_STEPS_MAX;
    else
        w->variables[w->variable_count++] = (struct variable){name, v};
}

// Binds the variables that the pipeline declares or assigns. An assignment may be conditional, so
// an assigned variable's value is unknown afterwards.
static void bind(struct walk *w, const struct node *pipe, struct value v)
{
    for (uint32_t i = 0; i < pipe->pipe.decl_count; i++) {
        str name = pipe->pipe.decls[i]->chain.names[0];
        struct value *old = pipe->pipe.is_assign ? find_variable(w, name) : NULL;
        if (old)
            *old = (struct value){.changing = v.changing, .change = v.change, .tests = v.tests};
        else
            declare(w, name, i + 1 == pipe->pipe.decl_count ? v : (struct value){0});
    }
}

// ---- functions ---------------------------------------------------------------------------------

struct call {
    const struct node *command;
    str name;
    struct value first, last; // the first and last argument
    struct value all;         // `changing` and `tests`, combined from all arguments
    size_t count;
};

static void add_arg(struct walk *w, struct call *c, struct value v)
{
    if (c->count++ == 0)
        c->first = v;
    c->last = v;
    c->all.tests |= v.tests;
    if (!c->all.changing) {
        c->all.changing = v.changing;
        c->all.change = v.change;
    }
    if (str_is_one_of(c->name, "and or"))
        w->guards |= v.tests; // in `and` and `or`, a test also protects the following arguments
    else if (!str_is_one_of(c->name, "not len eq ne match"))
        use(w, &v);
}

// Reports a missing label that is compared with a non-empty string. A comparison with "" is fine,
// since it only tests whether the label exists.
static void compare(struct walk *w, const struct call *c)
{
    if (c->first.kind == VALUE_STRING && c->first.text.n)
        use(w, &c->last);
    if (c->last.kind == VALUE_STRING && c->last.text.n)
        use(w, &c->first);
}

static struct value element_of(struct walk *w, const struct value *list, const struct node *n)
{
    if (list->kind == VALUE_RESULT && !(w->guards & TESTS_RESULT))
        emit(w, TEMPLATE_NEEDS_RESULT, list, n);
    bool is_result = list->kind == VALUE_RESULT || list->kind == VALUE_TESTED_RESULT;
    return (struct value){.kind = is_result ? VALUE_SAMPLE : VALUE_UNKNOWN, .query = list->query};
}

static struct value label_of(struct walk *w, const struct call *c, struct value labels,
                             const struct value *name)
{
    bool is_literal = name->kind == VALUE_STRING && name->node;
    return is_literal && c->count == 2 ? field_of(w, labels, name->text, c->command) : c->all;
}

static struct value result_of(struct walk *w, const struct call *c)
{
    struct value result = c->all;
    if (str_is_one_of(c->name, "eq ne"))
        compare(w, c);
    if (str_is_one_of(c->name, "eq ne lt le gt ge not match"))
        return (struct value){.tests = result.tests}; // the result is a boolean
    if (str_eq(c->name, S("index")) && c->first.kind == VALUE_LABELS)
        return label_of(w, c, c->first, &c->last);
    if (str_eq(c->name, S("label")) && c->last.kind == VALUE_SAMPLE)
        return label_of(w, c, field_of(w, c->last, S("Labels"), c->command), &c->first);
    if (str_is_one_of(c->name, "first index"))
        return element_of(w, &c->first, c->command);
    if (str_eq(c->name, S("query")))
        return (struct value){VALUE_RESULT,
                              .query = c->last.kind == VALUE_STRING ? c->last.text : S(""),
                              .tests = TESTS_RESULT};
    if (str_eq(c->name, S("sortByLabel")))
        return c->last;
    if (str_eq(c->name, S("value")))
        return changing(TEMPLATE_PRINTS_SAMPLE, c->command);
    if (str_eq(c->name, S("now")))
        return changing(TEMPLATE_PRINTS_TIME, c->command);
    if (str_eq(c->name, S("printf")) && c->first.kind == VALUE_STRING) {
        result.kind = VALUE_STRING;
        result.text = c->first.text;
    }
    return result;
}

// `piped` is the result of the previous command in the pipeline, or NULL.
static struct value eval_command(struct walk *w, const struct node *n, const struct value *piped)
{
    const struct node *head = n->command.args[0];
    if (head->kind != NODE_IDENT)
        return eval(w, head);
    struct call c = {.command = n, .name = head->ident.name};
    unsigned guards = w->guards;
    for (uint32_t i = 1; i < n->command.arg_count; i++)
        add_arg(w, &c, eval(w, n->command.args[i]));
    if (piped)
        add_arg(w, &c, *piped);
    w->guards = guards;
    return result_of(w, &c);
}

static struct value eval_pipe(struct walk *w, const struct node *n)
{
    struct value v = {0};
    w->depth++;
    for (uint32_t i = 0; i < n->pipe.command_count && take_step(w); i++)
        v = eval_command(w, n->pipe.commands[i], i ? &v : NULL);
    w->depth--;
    return v;
}

static struct value eval(struct walk *w, const struct node *n)
{
    if (!take_step(w))
        return (struct value){0};
    if (n->kind == NODE_DOT)
        return w->dot;
    if (n->kind == NODE_STRING)
        return (struct value){.kind = VALUE_STRING, .text = n->string.value, .node = n};
    if (n->kind == NODE_FIELD)
        return fields_of(w, w->dot, n, 0);
    if (n->kind == NODE_VARIABLE)
        return read_variable(w, n);
    if (n->kind == NODE_CHAIN)
        return fields_of(w, eval(w, n->chain.base), n, 0);
    if (n->kind == NODE_IDENT)
        return result_of(w, &(struct call){.command = n, .name = n->ident.name});
    return n->kind == NODE_PIPE ? eval_pipe(w, n) : (struct value){0};
}

// ---- actions -----------------------------------------------------------------------------------

static void walk_action(struct walk *w, const struct node *pipe)
{
    struct value v = eval(w, pipe);
    bind(w, pipe, v);
    if (pipe->pipe.decl_count)
        return;
    use(w, &v);
    if (v.changing)
        emit(w, v.change, &v, v.changing);
}

static void walk_branch(struct walk *w, const struct node *n)
{
    struct value dot = w->dot, condition = eval(w, n->branch.pipe), inner = condition;
    size_t variable_count = w->variable_count;
    unsigned guards = w->guards;
    bool is_result = condition.kind == VALUE_RESULT || condition.kind == VALUE_TESTED_RESULT;
    if (n->kind == NODE_RANGE)
        inner = (struct value){.kind = is_result ? VALUE_SAMPLE : VALUE_UNKNOWN,
                               .query = condition.query};
    else if (is_result)
        inner.kind = VALUE_TESTED_RESULT;
    bind(w, n->branch.pipe, inner);
    if (n->kind != NODE_IF)
        w->dot = inner;
    // `with query …` tests only its own result, which becomes the dot. Other queries in its body
    // still count as untested.
    bool is_direct = n->kind != NODE_IF && is_result &&
                     n->branch.pipe->pipe.commands[0]->command.args[0]->kind != NODE_VARIABLE;
    w->guards |= is_direct ? 0 : condition.tests;
    walk_list(w, n->branch.list);
    w->dot = dot;
    // The else branch always runs, and the test protects nothing in it.
    if (condition.kind == VALUE_MISSING_LABEL)
        w->guards = guards;
    walk_list(w, n->branch.otherwise);
    w->guards = guards;
    w->variable_count = variable_count;
}

static void walk_tree(struct walk *w, const struct tpl_tree *tree, struct value data)
{
    struct value dot = w->dot;
    size_t variable_count = w->variable_count;
    w->dot = data;
    declare(w, S("$"), data);
    for (const struct node *n = tree->head ? tree->head->list.first : NULL; n; n = n->next)
        walk_action(w, n->branch.pipe);
    walk_list(w, tree->root);
    w->variable_count = variable_count;
    w->dot = dot;
}

static void walk_call(struct walk *w, const struct node *n)
{
    const struct tpl_tree *tree = tpl_find(w->set, n->branch.name);
    struct value data = n->branch.pipe ? eval(w, n->branch.pipe) : (struct value){0};
    const struct node *outer = w->call;
    w->call = outer ? outer : n;
    if (tree)
        walk_tree(w, tree, data);
    w->call = outer;
}

static void walk_list(struct walk *w, const struct node *list)
{
    size_t variable_count = w->variable_count;
    w->depth++;
    for (const struct node *n = list ? list->list.first : NULL; n && take_step(w); n = n->next) {
        if (n->kind == NODE_ACTION)
            walk_action(w, n->branch.pipe);
        else if (n->kind == NODE_IF || n->kind == NODE_WITH || n->kind == NODE_RANGE)
            walk_branch(w, n);
        else if (n->kind == NODE_TEMPLATE)
            walk_call(w, n);
    }
    w->depth--;
    w->variable_count = variable_count;
}

void template_walk(const struct tpl_set *base, str text, const struct template_visitor *visitor)
{
    defer(tpl_set_free_p) struct tpl_set *set = tpl_compile(base, text, NULL);
    const struct tpl_tree *tree = set ? tpl_find(set, S("")) : NULL;
    struct walk w = {.visitor = visitor, .set = set};
    if (tree)
        walk_tree(&w, tree, (struct value){.kind = VALUE_ALERT});
}
