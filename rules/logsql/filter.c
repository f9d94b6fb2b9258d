// SPDX-License-Identifier: Apache-2.0
// Filters, and the limits that they put on the time.
//
//   any  = all { "or" all }
//   all  = term { ["and"] term }
//   term = ("not" | "!" | "-") term | "(" any ")" | field ":" term
//        | operator value | function | stream selector | phrase
//
// `has_field` is true after "field:", where a colon is part of a value and _time is a plain word.
#include "rules/logsql/parser.h"

#define SET_FUNCTIONS "in|contains_all|contains_any" // these also accept a subquery

static const struct logsql_form FUNCTIONS[] = {
    {.names = SET_FUNCTIONS, "( <value>* )"},
    {.names = "seq|json_array_contains_any|contains_common_case|equals_common_case", "( <word>* )"},
    {.names = "eq_field|le_field|lt_field|value_type", "( <word> ,? )"},
    {.names = "pattern_match|pattern_match_full|pattern_match_prefix|pattern_match_suffix",
     "( <word> ,? )"},
    {.names = "exact|i", "( [ * | <prefix> ] )"},
    {.names = "re", "( <regexp> ,? )"},
    {.names = "range", "(|[ <number> , <number> )|]"},
    {.names = "len_range", "( <number> , <number> ,? )"},
    {.names = "string_range", "( <word> , <word> ,? )"},
    {.names = "ipv4_range", "( <ipv4> [ , <ipv4>? ,? ] )"},
    {.names = "ipv6_range", "( <word> [ , <word>? ,? ] )"},
    {0},
};

static unsigned parse_any(struct logsql_parser *p, bool has_field);
static bool parse_term(struct logsql_parser *p, bool has_field, unsigned *limits);

// ---- _time, _stream and _stream_id -------------------------------------------------------------

static bool starts_timestamp(const struct logsql_token *t)
{
    str s = t->kind == LOGSQL_STRING ? str_slice(t->text, 1, t->text.n - 1) : t->text;
    uint64_t year;
    return logsql_is(t, "now") || (s.n >= 4 && str_to_u64(str_slice(s, 0, 4), &year) &&
                                   (s.n == 4 || strchr("-+Zz", s.p[4])));
}

static bool parse_time_range(struct logsql_parser *p, unsigned *limits)
{
    *limits = LOGSQL_HAS_BOTH;
    if (logsql_is(p->t, "(|["))
        return logsql_match(p, "(|[ <time> , <time> )|]");
    bool is_greater = logsql_accept(p, ">"), is_less = !is_greater && logsql_accept(p, "<");
    logsql_accept(p, "=");
    bool is_timestamp = starts_timestamp(p->t);
    if (is_greater) // >5m means older than five minutes
        *limits = is_timestamp ? LOGSQL_HAS_START : LOGSQL_HAS_END;
    else if (is_less && is_timestamp)
        *limits = LOGSQL_HAS_END;
    return logsql_match(p, is_timestamp ? "<time>" : "<duration>");
}

static bool parse_time(struct logsql_parser *p, unsigned *limits)
{
    bool ok = true;
    if (logsql_accept(p, "day_range"))
        ok = logsql_match(p, "(|[ <time_of_day> , <time_of_day> )|]");
    else if (logsql_accept(p, "week_range"))
        ok = logsql_match(p, "(|[ <weekday> , <weekday> )|]");
    else if (logsql_is(p->t, "offset"))
        *limits = LOGSQL_HAS_END;
    else
        ok = parse_time_range(p, limits);
    return ok && logsql_match(p, "[ offset <duration> ]");
}

static bool parse_stream(struct logsql_parser *p)
{
    if (!logsql_expect(p, "{"))
        return false;
    while (!logsql_accept(p, "}")) {
        if (!logsql_match(p, "<matcher>"))
            return false;
        if (!logsql_is(p->t, "}") && !logsql_accept(p, ",|or"))
            return logsql_fail(p, ",|}");
    }
    return true;
}

// Returns whether the brackets that open at t hold a query with pipes rather than values.
static bool holds_query(const struct logsql_token *t)
{
    return logsql_is(t, "(") && !logsql_is(logsql_skip_to(t + 1, ""), ")|]|}");
}

static bool parse_set_query(struct logsql_parser *p)
{
    const struct logsql_token *first = p->t++;
    struct logsql_query query;
    if (!logsql_parse_subquery(p, &query))
        return false;
    if (query.pipes.count && !query.selects_one_field)
        logsql_report(p, DIAGNOSTIC_ERROR, logsql_text_between(first, p->t),
                      "the subquery must end with a fields or uniq pipe that names one field");
    return true;
}

static bool parse_stream_id(struct logsql_parser *p)
{
    if (logsql_is(p->t, "in") && holds_query(p->t + 1))
        return parse_set_query(p);
    return logsql_match(p, "in ( <value>* ) | <stream_id>");
}

// ---- terms -------------------------------------------------------------------------------------

static void report_missing_colon(struct logsql_parser *p, const struct logsql_token *t)
{
    logsql_report(p, DIAGNOSTIC_ERROR, t->text,
                  "missing \":\" between a field and \"%.*s\"; write level:=error, n:>5 or "
                  "path:~\"regexp\", and quote a phrase that contains the sign",
                  STR(t->text));
}

static bool parse_comparison(struct logsql_parser *p, bool has_field)
{
    const struct logsql_token *op = p->t++;
    if (logsql_is(op, "<|>") && !p->t->is_spaced)
        logsql_accept(p, "=");
    if (!has_field && p->t->is_spaced)
        report_missing_colon(p, op);
    if (logsql_is(op, "~|!~"))
        return logsql_match(p, "<regexp>");
    return logsql_match(p, logsql_is(op, "<|>") ? "<word>" : "<prefix>");
}

// Parses what follows a "*": nothing, or the rest of *substring*.
static bool parse_substring(struct logsql_parser *p)
{
    if (p->t->is_spaced || logsql_ends_pipe(p->t))
        return true;
    return logsql_match(p, "<word>") &&
           (logsql_accept_star(p) ||
            logsql_fail(p, "<\"*\": a filter cannot match only a suffix>"));
}

static bool parse_phrase_or_field(struct logsql_parser *p, bool has_field, unsigned *limits)
{
    const struct logsql_token *first = p->t;
    str name;
    if (!logsql_read_word(p, has_field ? LOGSQL_IN_VALUE : LOGSQL_BEFORE_COLON, &name))
        return logsql_fail(p, has_field ? "<a value or a filter>" : "<a filter>");
    bool is_prefix = logsql_accept_star(p);
    if (has_field || !logsql_accept(p, ":"))
        return true;
    bool (*equals)(str, str) = first->kind == LOGSQL_STRING ? str_eq : str_eq_nocase;
    if (!is_prefix && equals(name, S("_time")))
        return parse_time(p, limits);
    if (!is_prefix && equals(name, S("_stream")))
        return parse_stream(p);
    if (!is_prefix && equals(name, S("_stream_id")))
        return parse_stream_id(p);
    return parse_term(p, name.n > 0 || is_prefix, limits);
}

// Terms are separated by white space. This is what finds level=error.
static bool check_separation(struct logsql_parser *p)
{
    const struct logsql_token *t = p->t;
    if (t->is_spaced || logsql_is(t - 1, ":|(|!|-") || str_eq(t[-1].text, S("|")) ||
        (logsql_is(t, "(") && logsql_is(t - 1, "not|and|or")))
        return true;
    if (logsql_is(t, LOGSQL_OPERATORS)) {
        report_missing_colon(p, t);
        return logsql_fail(p, "");
    }
    if (!logsql_is(t - 1, ")|]|}") || (t->kind == LOGSQL_SIGN && !logsql_is(t, "{|!|-")))
        return logsql_fail(p, "<a space, or quotes around the whole phrase>");
    logsql_report_old(p, t->text, "put a space before it");
    return true;
}

// Returns whether what looks like the call of an unknown function is a field, as in app(a or b).
static bool lacks_colon(const struct logsql_token *call)
{
    return logsql_is(call, "_time|_msg") || logsql_is(logsql_skip_to(call + 2, "or"), "or");
}

static bool parse_term_at_depth(struct logsql_parser *p, bool has_field, unsigned *limits)
{
    const struct logsql_token *t = p->t;
    if (logsql_accept(p, "not|!|-")) {
        bool ok = parse_term(p, has_field, limits);
        *limits ^= LOGSQL_IS_NEGATED;
        return ok;
    }
    if (logsql_accept(p, "(")) {
        *limits = parse_any(p, has_field);
        return logsql_expect(p, ")");
    }
    if (logsql_accept(p, "*"))
        return !has_field && logsql_accept(p, ":") ? parse_term(p, true, limits)
                                                   : parse_substring(p);
    if (logsql_is(t, "{") && !has_field)
        return parse_stream(p);
    if (logsql_is(t, "=|!=|~|!~|<|>"))
        return parse_comparison(p, has_field);
    if (logsql_is(t, SET_FUNCTIONS) && holds_query(t + 1))
        return parse_set_query(p);
    bool is_call = logsql_find(FUNCTIONS, t) ? logsql_is(t + 1, logsql_is(t, "range") ? "(|[" : "(")
                                             : logsql_is_call(t) && !logsql_is(t, "and|or");
    if (is_call && logsql_find(LOGSQL_STATS_FUNCTIONS, t))
        return logsql_fail(p, "<a filter; a stats function belongs in a pipe of its own>");
    if (is_call && !logsql_find(FUNCTIONS, t) && lacks_colon(t)) {
        p->t++;
        return logsql_fail(p, "<\":\" after the field>");
    }
    if (is_call)
        return logsql_parse_call(p, FUNCTIONS, "filter");
    if (logsql_is(t, SET_FUNCTIONS))
        logsql_report_old(p, t->text, "put it in quotes");
    return parse_phrase_or_field(p, has_field, limits);
}

static bool parse_term(struct logsql_parser *p, bool has_field, unsigned *limits)
{
    if (logsql_ends_pipe(p->t))
        return logsql_fail(p, has_field ? "<a value or a filter>" : "<a filter>");
    if (!check_separation(p) || !logsql_descend(p))
        return false;
    bool ok = parse_term_at_depth(p, has_field, limits);
    p->depth--;
    return ok;
}

// ---- and, or -----------------------------------------------------------------------------------

// After a failure, resumes at the next white space outside the brackets of the term. A time filter
// with a wrong value still counts: if VictoriaLogs accepts it, its range must not be cut.
static unsigned parse_term_or_skip(struct logsql_parser *p, bool has_field)
{
    const struct logsql_token *first = p->t, *t = first;
    unsigned limits = 0;
    if (parse_term(p, has_field, &limits))
        return limits;
    logsql_report_failure(p);
    while (!logsql_ends_pipe(t) && (t == first || t < p->t || !t->is_spaced))
        t += t->length;
    p->t = t;
    return limits;
}

static unsigned in_effect(unsigned limits)
{
    return limits & LOGSQL_IS_NEGATED ? 0 : limits;
}

static unsigned parse_all(struct logsql_parser *p, bool has_field)
{
    unsigned limits = parse_term_or_skip(p, has_field);
    while (!logsql_ends_pipe(p->t) && !logsql_is(p->t, "or")) {
        logsql_accept(p, "and");
        limits = in_effect(limits) | in_effect(parse_term_or_skip(p, has_field));
    }
    return limits;
}

static unsigned parse_any(struct logsql_parser *p, bool has_field)
{
    unsigned limits = parse_all(p, has_field);
    while (logsql_accept(p, "or")) {
        parse_all(p, has_field);
        limits = 0; // as upstream, even if each alternative has a time filter
    }
    return limits;
}

unsigned logsql_parse_filter(struct logsql_parser *p)
{
    struct logsql_fields ignored = {0}, *outer = p->fields;
    p->fields = &ignored;
    unsigned limits = parse_any(p, false);
    p->fields = outer;
    return in_effect(limits);
}
