// SPDX-License-Identifier: Apache-2.0
#include "base/text/regex/regex_pieces.h"

#include "base/core/strings/utf8.h"

#define DEPTH_MAX         32
#define EXPANSIONS_MAX    64 // the most alternatives that the groups of one pattern may add
#define EXAMPLE_BYTES_MAX 1024
#define MEMBERS_MAX       40 // the most characters of one class that get an example
// The order in which the members of a class are tried.
#define CHARACTERS "xabcdefghijklmnopqrstuvwyz0123456789-_.XABCDEFGHIJKLMNOPQRSTUVWYZ/: @+=,;#%&*|~"

// ---- the syntax --------------------------------------------------------------------------------

static size_t after_closing(str pattern, size_t from, const char *closing)
{
    size_t at = str_find_str(str_skip(pattern, from), str_c(closing));
    return at == STR_NONE ? pattern.n : from + at + strlen(closing);
}

static size_t escape_end(str pattern, size_t at)
{
    char kind = str_at(pattern, at + 1);
    if (kind == 'Q')
        return after_closing(pattern, at + 2, "\\E");
    if (char_is_one_of(kind, "pPx") && str_at(pattern, at + 2) == '{')
        return after_closing(pattern, at, "}");
    return MIN(pattern.n, at + (kind == 'x' ? 4 : char_is_one_of(kind, "pP") ? 3 : 2));
}

static size_t class_end(str pattern, size_t at)
{
    at += str_at(pattern, at + 1) == '^' ? 2 : 1;
    at += str_at(pattern, at) == ']'; // it is a member in this position
    while (at < pattern.n && pattern.p[at] != ']') {
        if (pattern.p[at] == '\\')
            at = escape_end(pattern, at);
        else if (str_starts(str_skip(pattern, at), S("[:")))
            at = after_closing(pattern, at, ":]");
        else
            at++;
    }
    return MIN(pattern.n, at + 1);
}

static size_t token_end(str pattern, size_t at)
{
    if (pattern.p[at] == '\\')
        return escape_end(pattern, at);
    if (pattern.p[at] == '[')
        return class_end(pattern, at);
    size_t width;
    utf8_decode(str_skip(pattern, at), &width);
    return at + width;
}

// Removes one character, escape, class or whole group from the start of the pattern.
static str take_atom(str *pattern)
{
    size_t at = 0;
    int depth = 0;
    do {
        depth += (pattern->p[at] == '(') - (pattern->p[at] == ')');
        at = token_end(*pattern, at);
    } while (depth > 0 && at < pattern->n);
    str atom = str_slice(*pattern, 0, at);
    *pattern = str_skip(*pattern, at);
    return atom;
}

static struct regex_texts alternatives_of(str pattern, struct arena *mem)
{
    struct regex_texts all = {0};
    const char *begin = pattern.p;
    for (str rest = pattern; rest.n;) {
        str atom = take_atom(&rest);
        if (atom.p[0] != '|')
            continue;
        vec_push_in(&all, mem, str_from(begin, (size_t)(atom.p - begin)));
        begin = atom.p + 1;
    }
    vec_push_in(&all, mem, str_skip(pattern, (size_t)(begin - pattern.p)));
    return all;
}

// Returns what is inside "(a)", "(?:a)" or "(?P<name>a)". For a flag such as "(?i)" that is empty.
static str inside_group(str group)
{
    str inside = str_slice(group, 1, group.n - 1);
    if (!str_starts(inside, S("?")))
        return inside;
    size_t end = str_find_any(inside, 0, ":>");
    return end == STR_NONE ? S("") : str_skip(inside, end + 1);
}

// ---- prefixes ----------------------------------------------------------------------------------

static str plain_prefix(str alternative)
{
    size_t n = 0;
    for (str rest = alternative; rest.n;) {
        str atom = take_atom(&rest);
        if (char_is_one_of(atom.p[0], "\\.[(^$*+?{") || char_is_one_of(str_at(rest, 0), "*?{"))
            break;
        n += atom.n;
    }
    return str_slice(alternative, 0, n);
}

static bool may_have_flags(str pattern)
{
    for (size_t at = 0; at < pattern.n; at++) {
        if (str_starts(str_skip(pattern, at), S("(?")) && str_at(pattern, at + 2) != ':')
            return true;
    }
    return false;
}

// Turns the alternative "Kube(CPU|Pod)Down" into "KubeCPUDown", and appends "KubePodDown" to `all`.
// Returns false unless a group without a repeat follows the plain text, and fits into *room.
static bool expand_group(struct regex_texts *all, size_t index, size_t *room, struct arena *mem)
{
    str head = plain_prefix(all->items[index]), tail = str_skip(all->items[index], head.n);
    if (str_at(tail, 0) != '(')
        return false;
    struct regex_texts choices = alternatives_of(inside_group(take_atom(&tail)), mem);
    if (char_is_one_of(str_at(tail, 0), "*+?{") || choices.count > *room)
        return false;
    *room -= choices.count;
    for (size_t i = 0; i < choices.count; i++) {
        str expanded =
            arena_printf(mem, "%.*s%.*s%.*s", STR(head), STR(choices.items[i]), STR(tail));
        if (i == 0)
            all->items[index] = expanded;
        else
            vec_push_in(all, mem, expanded);
    }
    return true;
}

struct regex_texts regex_prefixes(str pattern, struct arena *mem)
{
    struct regex_texts all = alternatives_of(pattern, mem);
    // A flag such as (?i) also applies to the later alternatives.
    if (all.count > 1 && may_have_flags(pattern))
        return (struct regex_texts){0};
    size_t room = may_have_flags(pattern) ? 0 : EXPANSIONS_MAX;
    for (size_t i = 0; i < all.count; i++) { // This also visits the alternatives that it appends.
        while (expand_group(&all, i, &room, mem)) {}
        all.items[i] = plain_prefix(all.items[i]);
        if (all.items[i].n == 0)
            return (struct regex_texts){0};
    }
    return all;
}

// ---- examples ----------------------------------------------------------------------------------

struct class_members {
    str class, members;
};

struct writer {
    // What selects one example.
    uint64_t extra_repeats; // for each part that has "*" or "+"; also whether "?" has its part
    size_t member_index;    // within each class

    struct buf text;
    size_t member_count_max; // of the classes in `text`
    struct arena mem;        // cleared for each example
    VEC(struct class_members) classes;
    struct arena classes_mem;
};

static str members_of(struct writer *w, str class)
{
    for (size_t i = 0; i < w->classes.count; i++) {
        if (w->classes.items[i].class.p == class.p)
            return w->classes.items[i].members;
    }
    struct regex *compiled = regex_new(class, REGEX_WHOLE, NULL);
    struct buf members = {.mem = &w->classes_mem, .max = MEMBERS_MAX};
    for (const char *c = CHARACTERS; compiled && *c; c++) {
        if (regex_matches(compiled, str_from(c, 1)))
            buf_put_c(&members, *c);
    }
    regex_free(compiled);
    vec_push_in(&w->classes, &w->classes_mem, (struct class_members){class, buf_str(&members)});
    return buf_str(&members);
}

static void put_class_member(struct writer *w, str class)
{
    str members = members_of(w, class);
    w->member_count_max = MAX(w->member_count_max, members.n);
    if (members.n)
        buf_put_c(&w->text, members.p[w->member_index % members.n]);
}

// Removes a following "*", "+", "?" or "{2,5}", and returns how often the example has the atom.
static uint64_t take_repeat_count(const struct writer *w, str *rest)
{
    uint64_t least = 0;
    bool is_unbounded = char_is_one_of(str_at(*rest, 0), "*+");
    size_t digit_count = str_at(*rest, 0) == '{' ? str_count_digits(*rest, 1) : 0;
    if (digit_count > 0) {
        str_to_u64(str_slice(*rest, 1, 1 + digit_count), &least);
        *rest = str_skip(*rest, after_closing(*rest, 0, "}"));
    } else if (char_is_one_of(str_at(*rest, 0), "*+?")) {
        least = rest->p[0] == '+';
        *rest = str_skip(*rest, 1);
    } else {
        return 1;
    }
    str_take_prefix(rest, S("?")); // the lazy form matches the same texts
    return MAX(least, is_unbounded ? w->extra_repeats : MIN(w->extra_repeats, (uint64_t)1));
}

static void put_example(struct writer *w, str pattern, size_t choice, size_t depth);

static void put_atom(struct writer *w, str atom, size_t choice, size_t depth)
{
    bool is_escape = atom.p[0] == '\\';
    if (str_is_one_of(atom, "^ $ \\A \\z \\b \\B"))
        return;
    if (atom.p[0] == '(')
        put_example(w, inside_group(atom), choice, depth + 1);
    else if (atom.p[0] == '.')
        buf_put_c(&w->text, 'x');
    else if (str_take_prefix(&atom, S("\\Q")))
        buf_put(&w->text, str_slice(atom, 0, str_find_str(atom, S("\\E"))));
    else if (atom.p[0] == '[' || (is_escape && char_is_alnum(str_at(atom, 1))))
        put_class_member(w, atom);
    else
        buf_put(&w->text, str_skip(atom, is_escape));
}

// `choice` selects among the alternatives, and what is left of it among those of inner groups.
static void put_example(struct writer *w, str pattern, size_t choice, size_t depth)
{
    if (depth > DEPTH_MAX)
        return;
    struct regex_texts alternatives = alternatives_of(pattern, &w->mem);
    for (str rest = alternatives.items[choice % alternatives.count]; rest.n;) {
        str atom = take_atom(&rest);
        uint64_t count = take_repeat_count(w, &rest);
        size_t begin = w->text.n;
        if (count > 0)
            put_atom(w, atom, choice / alternatives.count, depth);
        str once = arena_str(&w->mem, str_skip(buf_str(&w->text), begin));
        for (uint64_t i = 1; i < count; i++)
            buf_put(&w->text, once);
    }
}

// Enough choices for every alternative of a group within the top level's alternatives.
static size_t count_choices(str pattern, struct arena *mem)
{
    size_t top_count = alternatives_of(pattern, mem).count, bar_count = 0;
    for (size_t i = 0; i < pattern.n; i++)
        bar_count += pattern.p[i] == '|';
    size_t inner_count = bar_count + 2 - top_count;
    return MIN(top_count * inner_count * (inner_count > 1 ? 2 : 1), (size_t)REGEX_EXAMPLES_MAX);
}

static str write_example(struct writer *w, str pattern, size_t choice)
{
    arena_clear(&w->mem);
    w->text = (struct buf){.mem = &w->mem, .max = EXAMPLE_BYTES_MAX};
    w->member_count_max = 0;
    put_example(w, pattern, choice, 0);
    return buf_str(&w->text);
}

static str with_other_case(str text, struct arena *mem)
{
    struct buf other = {.mem = mem};
    for (size_t i = 0; i < text.n; i++)
        buf_put_c(&other, (char)(char_is_letter(text.p[i]) ? text.p[i] ^ ('a' ^ 'A') : text.p[i]));
    return buf_str(&other);
}

static void add_example(struct regex_texts *examples, const struct regex *compiled, str text,
                        struct arena *mem)
{
    if (examples->count < REGEX_EXAMPLES_MAX &&
        !str_is_among(text, examples->items, examples->count) && regex_matches(compiled, text))
        vec_push_in(examples, mem, arena_str(mem, text));
}

// The alternatives come first, since the number of examples is limited.
struct regex_texts regex_examples(str pattern, const struct regex *compiled, struct arena *mem)
{
    struct regex_texts examples = {0};
    struct writer w = {0};
    size_t choice_count = count_choices(pattern, &w.mem);
    for (w.extra_repeats = 0; w.extra_repeats <= 2; w.extra_repeats++) {
        for (size_t choice = 0; choice < choice_count; choice++)
            add_example(&examples, compiled, write_example(&w, pattern, choice), mem);
    }
    w.extra_repeats = 1;
    for (size_t choice = 0; choice < choice_count && examples.count < REGEX_EXAMPLES_MAX;
         choice++) {
        w.member_index = 0;
        str first = write_example(&w, pattern, choice);
        if (str_contains(pattern, S("(?i")))
            add_example(&examples, compiled, with_other_case(first, &w.mem), mem);
        for (w.member_index = 1; w.member_index < w.member_count_max; w.member_index++)
            add_example(&examples, compiled, write_example(&w, pattern, choice), mem);
    }
    arena_done(&w.mem);
    arena_done(&w.classes_mem);
    return examples;
}
