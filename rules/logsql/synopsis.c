// SPDX-License-Identifier: Apache-2.0
// Matches tokens against a synopsis, which describes a pipe or function as a manual would:
//
//   "<if>? ( <word> , <word> ) [ at <word> ] [ limit <count> ]"
//
// Its elements are separated by spaces:
//
//   asc|desc     one of these tokens          x?   x or nothing
//   !as|from     none of them; consumes none  x+   one or more, separated by commas
//   <count>      a row of TERMS               x*   likewise, or nothing
//   [ a | b ]    a, b or nothing              [ a | b ]*   the same, repeated
//
// The first alternative that consumes a token must match, so nothing is parsed twice.
#include "base/text/regex/regex.h"
#include "rules/logsql/parser.h"

// ---- terms that need code ----------------------------------------------------------------------

static bool collect(struct logsql_parser *p, enum logsql_context context, bool may_be_wildcard)
{
    struct logsql_field field = {0};
    bool is_star = may_be_wildcard && logsql_accept(p, "*");
    if (!is_star && !logsql_read_word(p, context, &field.name))
        return logsql_fail(p, "<a field name>");
    field.is_wildcard =
        is_star || (may_be_wildcard && logsql_accept_star(p)) || str_ends(field.name, S("*"));
    if (field.name.n == 0)
        field.name = S("_msg");
    vec_push_in(p->fields, p->mem, field);
    return true;
}

static bool parse_name(struct logsql_parser *p)
{
    return collect(p, LOGSQL_IN_NAME, false);
}

static bool parse_key(struct logsql_parser *p)
{
    return collect(p, LOGSQL_BEFORE_COLON, false);
}

static bool parse_field(struct logsql_parser *p)
{
    return collect(p, LOGSQL_IN_NAME, true);
}

static bool parse_word(struct logsql_parser *p)
{
    str value;
    return logsql_read_word(p, LOGSQL_IN_VALUE, &value);
}

static bool parse_prefix(struct logsql_parser *p)
{
    if (!parse_word(p))
        return false;
    logsql_accept_star(p);
    return true;
}

static bool is_regexp(str pattern, struct err *err)
{
    regex_free(regex_new(pattern, REGEX_SEARCH, err));
    return err->code != ERR_SYNTAX;
}

static bool read_regexp(struct logsql_parser *p, bool needs_named_group)
{
    const struct logsql_token *first = p->t;
    str pattern;
    if (!logsql_read_word(p, LOGSQL_IN_PATTERN, &pattern))
        return logsql_fail(p, "<a regular expression>");
    if (p->is_quiet || p->remark.level == DIAGNOSTIC_ERROR)
        return true;
    str where = logsql_text_between(first, p->t);
    struct err err = ERR_INIT;
    // The pipes of VictoriaLogs put a pattern in a group, which makes "a)(b" valid.
    if (!is_regexp(pattern, &err) &&
        !is_regexp(arena_printf(p->mem, "(?:%.*s)", STR(pattern)), &(struct err)ERR_INIT))
        logsql_report(p, DIAGNOSTIC_ERROR, where, "%.*s", STR(err_str(&err)));
    if (needs_named_group && !str_contains(pattern, S("(?P<")) && !str_contains(pattern, S("(?<")))
        logsql_report(p, DIAGNOSTIC_ERROR, where, "expected a named group such as (?P<ip>...)");
    return true;
}

static bool parse_regexp(struct logsql_parser *p)
{
    return read_regexp(p, false);
}

static bool parse_groups(struct logsql_parser *p)
{
    return read_regexp(p, true);
}

static bool parse_filter(struct logsql_parser *p)
{
    if (logsql_ends_pipe(p->t))
        return logsql_fail(p, "<a filter>");
    logsql_parse_filter(p);
    return true;
}

static bool parse_subquery(struct logsql_parser *p)
{
    struct logsql_query query;
    return logsql_parse_subquery(p, &query);
}

static bool parse_all(struct logsql_parser *p)
{
    const struct logsql_token *first = p->t;
    bool starts_clause = logsql_is(first, "with|limit") && logsql_is(first - 1, "uniq") &&
                         first[1].kind == LOGSQL_WORD;
    if (!starts_clause && !logsql_ends_pipe(first) && !logsql_accept(p, "*"))
        return logsql_fail(p, "<a field name>");
    logsql_report_old(p, first->text, "name the fields");
    return true;
}

// ---- the table of terms ------------------------------------------------------------------------

// A term is defined by a function, by another synopsis, or as a word that passes a test.
struct term {
    const char *name;
    bool (*parse)(struct logsql_parser *p);
    const char *synopsis;
    bool (*is_valid)(str word);
    const char *expected; // for the message if its first token does not fit
};

#define WORD_TERM(name, test, what) {name, .is_valid = (test), .expected = "<" what ">"}

static const struct term TERMS[] = {
    // These three are collected in p->fields.
    {"<name>", .parse = parse_name},
    {"<key>", .parse = parse_key},     // a name that ends at a colon
    {"<field>", .parse = parse_field}, // a name or a wildcard

    {"<word>", .parse = parse_word},
    {"<prefix>", .parse = parse_prefix},
    {"<regexp>", .parse = parse_regexp},
    {"<groups>", .parse = parse_groups},
    {"<filter>", .parse = parse_filter},
    {"<subquery>", .parse = parse_subquery},
    {"<all>", .parse = parse_all}, // "*" or nothing, which older versions took for all fields
    {"<math>", .parse = logsql_parse_math},
    {"<math_result>", .parse = logsql_parse_math_result},
    {"<stats_result>", .parse = logsql_parse_stats_result},
    {"<running_result>", .parse = logsql_parse_running_result},

    WORD_TERM("<count>", logsql_is_count, "a whole number"),
    WORD_TERM("<number>", logsql_is_number, "a number"),
    WORD_TERM("<fraction>", logsql_is_fraction, "a number from 0 to 1"),
    WORD_TERM("<duration>", logsql_is_duration, "a duration such as 30s, 5m or 1h"),
    WORD_TERM("<step>", logsql_is_step, "a bucket size such as 100, 5m or day"),
    WORD_TERM("<time>", logsql_is_time, "a time such as 2025-04-30T12:00:00Z"),
    WORD_TERM("<time_of_day>", logsql_is_time_of_day, "a time of day such as 08:00"),
    WORD_TERM("<weekday>", logsql_is_weekday, "a day of the week such as Mon"),
    WORD_TERM("<bool>", logsql_is_bool, "true or false"),
    WORD_TERM("<ipv4>", logsql_is_ipv4, "an IPv4 address"),
    WORD_TERM("<stream_id>", logsql_is_stream_id, "a stream ID of 48 hexadecimal digits"),
    WORD_TERM("<format>", logsql_is_format, "a text in which each \"<\" has its \">\""),
    WORD_TERM("<pattern>", logsql_is_pattern, "a pattern such as \"ip=<ip> \""),

    {"<if>", .synopsis = "if ( <filter>? ;? )"},
    {"<value>", .synopsis = "* | <word>"},
    {"<pair>", .synopsis = "<field> as? <field>"},
    {"<argument>", .synopsis = "( <word> ) | <word>"},
    {"<names>", .synopsis = "( <name>+ ) | <name>+", .expected = "<a field name>"},
    {"<distinct>", .synopsis = "<all> | <name>+"},
    {"<distinct_list>", .synopsis = "( <distinct> ) | <distinct>"},
    {"<bucket>", .synopsis = "<key> [ : <step> [ offset <number> ] ]"},
    {"<order>", .synopsis = "by? ( <sort_key>* )"},
    {"<sort_key>", .synopsis = "<word> asc|desc?"},
    {"<partition>", .synopsis = "partition by? ( <word>* )"},
    {"<rank>", .synopsis = "rank as? [ !limit <word> ]"},
    {"<rows>", .synopsis = "<subquery> | rows ( [ { [ <key> :|= <word> ,? ]* } ,? ]* )",
     .expected = "<a query in parentheses>"},
    {"<matcher>", .synopsis = "<name> <comparison>", .expected = "<a label name>"},
    {"<comparison>", .synopsis = "=|!= <word> | =~|!~ <regexp> | in|not_in ( <value>* )",
     .expected = "=|!=|=~|!~"},
    {"<case>", .synopsis = "default as? <name> | case|if ( <filter>? ;? ) as? <name>"},
    {"<context>", .synopsis = "before|after <number>"},
};

// ---- matching ----------------------------------------------------------------------------------

// Removes and returns the elements before the next "|" or closing "]" of this level, which is
// removed too and returned in *ret_end.
static str take_until(str *synopsis, bool stops_at_bar, str *ret_end)
{
    str all = *synopsis;
    for (size_t depth = 0; synopsis->n;) {
        str element = str_take_until(synopsis, ' ');
        bool closes = str_eq(element, S("]")) || str_eq(element, S("]*"));
        if (depth == 0 && (closes || (stops_at_bar && str_eq(element, S("|"))))) {
            *ret_end = element;
            return str_trim(str_slice(all, 0, (size_t)(element.p - all.p)));
        }
        depth += str_eq(element, S("["));
        depth -= closes;
    }
    *ret_end = S("");
    return all;
}

static bool match_term(struct logsql_parser *p, str name)
{
    const struct term *term = TERMS;
    while (!str_eq(name, str_c(term->name))) {
        term++;
        assert(term < TERMS + ARRAY_LEN(TERMS));
    }
    const struct logsql_token *first = p->t;
    str word;
    if (term->parse)
        return term->parse(p);
    if (term->synopsis ? logsql_match(p, term->synopsis)
                       : logsql_read_word(p, LOGSQL_IN_PATTERN, &word) && term->is_valid(word))
        return true;
    if (term->is_valid)
        p->t = first;
    return p->t == first && term->expected && logsql_fail(p, term->expected);
}

static bool match_atom(struct logsql_parser *p, str atom)
{
    if (atom.p[0] == '<')
        return match_term(p, atom);
    if (atom.p[0] == '!')
        return !logsql_is_among(p->t, str_skip(atom, 1));
    bool matches = logsql_is_among(p->t, atom);
    p->t += matches;
    if (!matches)
        p->expected = atom;
    return matches;
}

static bool match_element(struct logsql_parser *p, str element)
{
    char suffix = element.p[element.n - 1];
    if (element.n == 1 || !strchr("?*+", suffix))
        return match_atom(p, element);
    const struct logsql_token *first = p->t;
    element.n--;
    do {
        if (!match_atom(p, element))
            return suffix != '+' && p->t == first;
    } while (suffix != '?' && logsql_accept(p, ",") && !logsql_is(p->t, ")"));
    return true;
}

static bool match_alternatives(struct logsql_parser *p, str synopsis);

static bool match_group(struct logsql_parser *p, str group, bool repeats)
{
    const struct logsql_token *first;
    do {
        first = p->t;
        if (!match_alternatives(p, group))
            return p->t == first;
    } while (repeats && p->t != first);
    return true;
}

static bool match_sequence(struct logsql_parser *p, str sequence)
{
    while (sequence.n) {
        str element = str_take_until(&sequence, ' '), end;
        if (str_eq(element, S("["))) {
            str group = take_until(&sequence, false, &end);
            if (!match_group(p, group, str_eq(end, S("]*"))))
                return false;
        } else if (!match_element(p, element)) {
            return false;
        }
    }
    return true;
}

static bool match_alternatives(struct logsql_parser *p, str synopsis)
{
    const struct logsql_token *first = p->t;
    do {
        str end;
        if (match_sequence(p, take_until(&synopsis, true, &end)))
            return true;
    } while (synopsis.n && p->t == first);
    return false;
}

bool logsql_match(struct logsql_parser *p, const char *synopsis)
{
    return match_alternatives(p, str_c(synopsis));
}

bool logsql_parse_call(struct logsql_parser *p, const struct logsql_form *table, const char *noun)
{
    const struct logsql_form *form = logsql_find(table, p->t);
    if (form) {
        p->t++;
        return logsql_match(p, form->synopsis);
    }
    if (p->t->kind != LOGSQL_WORD || !logsql_is(p->t + 1, "("))
        return logsql_fail(p, "<a function such as count()>");
    logsql_report_unknown(p, table, noun);
    p->t += 1 + p->t[1].length;
    return true;
}
