// SPDX-License-Identifier: Apache-2.0
// Finds matchers and label names that are valid, but do not say what their author meant.
#include "alertmanager/config/warnings/warnings_internal.h"
#include "base/text/typo_distance.h"

#define CERTAIN WARNING_MISTYPED_MATCHER
#define GUESS   WARNING_DOUBTFUL_MATCHER

#define AS_TEXT                                                                                    \
    "compares the value as plain text", "use =~, !~ or match_re, in which \".*\" is any text"
#define AS_LIST "looks for one value, not for any of a list", "write a list as name=~\"a|b\""

enum { TEXT = 1, REGEX = 2 };

// The first row whose shape is the whole value applies.
static const struct slip {
    enum warning_check check;
    unsigned operators;
    const char *label; // NULL: any
    const char *shape, *effect, *advice;
} SLIPS[] = {
    {CERTAIN, TEXT | REGEX, NULL, "['`‘“„].*['`’”“]", "has the quotes as part of its value",
     "only straight double quotes enclose a value"},
    {CERTAIN, TEXT, NULL, "(=|~|=~|!=|!~) ?[A-Za-z'\"(^.].*",
     "has an operator as part of its value",
     "the operators are =, !=, =~ and !~, and match takes none"},
    {CERTAIN, TEXT | REGEX, NULL, "[^ =]+ (and|or|AND|OR|&&) \\w+ ?[=!].*",
     "has another matcher as part of its value",
     "give each matcher a list item of its own; all of them must match"},
    // Real values have these characters too: "outbound|80||web", "auth0|123", "/api/.*", "*".
    {CERTAIN, TEXT, NULL, "\\^.*\\$|([^/].*)?\\.[*+].*|[^| ]+(\\|[^| \\d][^| ]*)+", AS_TEXT},
    {CERTAIN, TEXT | REGEX, "severity", "\\[?\\w+((, ?| or )\\w+)+\\]?", AS_LIST},
    {CERTAIN, REGEX, NULL, ".*\\w(\\s+\\|\\s*|\\|\\s+)\\w.*|.*\\S \\| \\S.*",
     "has the spaces around \"|\" as part of its values", "remove them"},
    {CERTAIN, TEXT | REGEX, NULL, "\\s+\\S+\\s*|\\S+\\s+", "has white space around its value",
     "remove it"},
    {CERTAIN, REGEX, NULL, "\\[\\w{2,}([|,]\\w{2,})+\\]", "matches a single character",
     "remove the brackets, and write a list as name=~\"a|b\""},
    {CERTAIN, REGEX, NULL, "([^(]*\\|)?[\\w-]+[A-Za-z_-]\\*(\\|.*)?",
     "repeats only the character before \"*\"", "write \".*\" for any text"},
    {GUESS, TEXT, NULL, ".*\\*|.* \\| .*|[^| ]+(\\|[^| ]+)+", AS_TEXT},
    {GUESS, TEXT | REGEX, NULL, "[\\w-]+((, ?| or )[\\w-]+)+", AS_LIST},
    {GUESS, REGEX, NULL, "[\\w-]+[_-]|[_-][\\w-]+", "must match the whole value",
     "write \".*\" for the rest"},
    {GUESS, REGEX, NULL, ".*\\w\\|(\\|.*)?", "has an empty alternative, which is a missing label",
     "remove the extra \"|\""},
};

// Most names and values are one word, which has no slip and needs no regular expression.
static bool is_word(str text)
{
    for (size_t i = 0; i < text.n; i++) {
        if (!char_is_alnum(text.p[i]))
            return false;
    }
    return true;
}

// Nor has the usual regular expression, such as "critical|warning".
static bool is_word_list(str text)
{
    str word;
    while (str_cut(text, '|', &word, &text)) {
        if (word.n == 0 || !is_word(word))
            return false;
    }
    return word.n > 0 && is_word(word);
}

static bool has_slip(struct warner *w, enum warning_check check, const struct term *t,
                     const struct slip *s)
{
    const struct matcher *m = t->matcher;
    return (s->operators & (m->regex ? REGEX : TEXT)) &&
           (!s->label || str_eq(m->name, str_c(s->label))) &&
           warner_has_shape(w, check, m->regex ? t->pattern : m->value, s->shape);
}

// The rules may have the same spelling, so this is a guess.
static void warn_if_misspelled(struct warner *w, str name, const struct yaml_node *node,
                               const struct route *r)
{
    static const char *const USUAL[] = {"alertname", "severity", "instance", "namespace"};
    for (size_t i = 0; i < ARRAY_LEN(USUAL) && warner_wants(w, GUESS); i++) {
        if (!str_eq(name, str_c(USUAL[i])) &&
            typo_distance(name, str_c(USUAL[i]), 1) != TYPO_TOO_FAR)
            warner_add(w, GUESS, node, r,
                       arena_printf(&w->mem, "\"%.*s\" is an unusual label name", STR(name)),
                       arena_printf(&w->mem, "did you mean \"%s\"?", USUAL[i]));
    }
}

void warn_of_matchers(struct warner *w, enum warning_check if_certain, struct terms terms,
                      const struct route *r)
{
    for (size_t i = 0; i < terms.count; i++) {
        const struct term *t = &terms.items[i];
        warn_if_misspelled(w, t->matcher->name, t->owner, r);
        if (is_word(t->matcher->value) || (t->matcher->regex && is_word_list(t->pattern)))
            continue;
        for (const struct slip *s = SLIPS; s < SLIPS + ARRAY_LEN(SLIPS); s++) {
            enum warning_check check = s->check == CERTAIN ? if_certain : GUESS;
            if (!has_slip(w, check, t, s))
                continue;
            struct buf message = {.mem = &w->mem};
            warning_put_matcher(&message, t->matcher);
            buf_printf(&message, " %s", s->effect);
            warner_add(w, check, t->owner, r, buf_str(&message), str_c(s->advice));
            break;
        }
    }
}

void warn_of_label_names(struct warner *w, const struct yaml_node *list, const struct route *r)
{
    for (size_t i = 0; list && list->kind == YAML_SEQUENCE && i < list->count; i++) {
        const struct yaml_node *name = list->items[i];
        if (!is_word(name->text) &&
            warner_has_shape(
                w, WARNING_MISTYPED_LABEL, name->text,
                ".*[,;|=*…‘“].*|\\.\\.|(alertname|instance) .*|.* (alertname|instance)"))
            warner_add(w, WARNING_MISTYPED_LABEL, name, r,
                       S("this is read as the name of one label, and all "
                         "alerts without it count as equal"),
                       S("list plain names, as in [alertname, cluster]"));
        else
            warn_if_misspelled(w, name->text, name, r);
    }
}
