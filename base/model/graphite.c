// SPDX-License-Identifier: Apache-2.0
#include "base/model/graphite.h"

// Consumes and returns a leading star, or else the text up to the next star. Returns an empty
// string at the end of the template.
static str next_part(str *template)
{
    size_t star = str_find(*template, '*');
    size_t end = star == 0 ? 1 : star == STR_NONE ? template->n : star;
    str part = str_slice(*template, 0, end);
    *template = str_skip(*template, end);
    return part;
}

static bool add_match(struct graphite_matches *m, str text)
{
    if (str_find(text, '.') != STR_NONE || m->count == GRAPHITE_MATCHES_MAX)
        return false;
    m->items[m->count++] = text;
    return true;
}

// The text after a star matches at its first occurrence; there is no backtracking.
bool graphite_match(str template, str name, struct graphite_matches *ret)
{
    ret->items[0] = name;
    ret->count = 1;
    for (str part = next_part(&template); part.n; part = next_part(&template)) {
        if (!str_eq(part, S("*"))) {
            if (!str_take_prefix(&name, part))
                return false;
            continue;
        }
        str next = next_part(&template);
        if (next.n == 0)
            return add_match(ret, name);
        size_t at = str_find_str(name, next);
        if (at == STR_NONE || !add_match(ret, str_slice(name, 0, at)))
            return false;
        name = str_skip(name, at + next.n);
    }
    return name.n == 0;
}

// Looks up a capture by a decimal index, which may have a sign, as with Go's strconv.Atoi.
static bool is_match(str index, const struct graphite_matches *m, str *ret)
{
    int64_t i;
    if (!str_to_i64(index, &i) || i < 0 || (uint64_t)i >= m->count)
        return false;
    *ret = m->items[i];
    return true;
}

void graphite_expand(str template, const struct graphite_matches *matches, struct buf *out)
{
    str before;
    while (str_cut(template, '$', &before, &template)) {
        buf_put(out, before);
        size_t from = 0, to = 0, end; // the bounds of the index, and the end of the reference
        if (str_starts(template, S("{"))) {
            from = 1;
            to = str_find(template, '}');
            if (to == STR_NONE) { // an unclosed brace: the rest is literal text
                buf_put_c(out, '$');
                buf_put(out, template);
                return;
            }
            end = to + 1;
        } else {
            end = to = str_count_digits(template, 0);
        }
        str match;
        if (is_match(str_slice(template, from, to), matches, &match)) {
            buf_put(out, match);
        } else {
            buf_put_c(out, '$');
            buf_put(out, str_slice(template, 0, end));
        }
        template = str_skip(template, end);
    }
    buf_put(out, before);
}
