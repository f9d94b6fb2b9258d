// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/config/advice.h"

#include "alertmanager/config/config_internal.h"
#include "base/core/utf8.h"
#include "base/text/typo_distance.h"

#define KEYS_LISTED_MAX 16

// ---- by the message ----------------------------------------------------------------------------

#define QUOTE_IT                                                                                   \
    "put the value in quotes if it begins with one of { [ * & ! | > % @ ` or has \": \""
#define DURATION  "write a whole number with a unit, such as 30s, 5m, 1h30m or 2d"
#define HOST_PORT "write host:port, such as smtp.example.org:587"
#define ADD_KEY   "add it here, and check the indentation of the keys around it"

// The first row whose part is in the message applies.
static const struct {
    const char *part, *advice;
} ADVICE[] = {
    {"mapping values are not allowed",
     "align the key with the keys above it, or put a value that has \": \" in quotes"},
    {"did not find expected key", "align the key with the keys above it; " QUOTE_IT},
    {"did not find expected '-'", "align the line with the items or keys above it"},
    {"could not find expected ':'", "put a colon and a space after the key"},
    {"did not find expected ','", "close the bracket, or put the value in quotes"},
    {"unexpected end of stream", "close the quotes"},
    {"unknown escape character", "use single quotes, or write \\\\ for a backslash"},
    {"unknown anchor",
     "define the anchor earlier in the same file, or put a value that begins with * in quotes"},
    {"UTF-8 octet", "save the file as UTF-8"},
    {"control characters", "remove the character, which may be invisible"},
    {"more than one document", "remove the \"---\" and join the lists, or use one file for each"},
    {"the included file ", "restore its content, remove it, or write a comment into it"},

    {"already set in", "remove one of the two; a new item of a list begins with \"- \""},
    {"into []", "write a list: put \"- \" before each item, or [ ] around them"},
    {"into bool", "write true or false, without quotes"},
    {"into int", "write a whole number, without quotes"},
    {"into uint", "write a whole number that is not negative, without quotes"},
    {"into float", "write a number, without quotes"},
    {"into time.Duration", DURATION},
    {"!!map into string", "write one value; " QUOTE_IT},
    {"!!seq into string", "write one value, not a list; " QUOTE_IT},
    {"!!map into config.plain", "write one value; " QUOTE_IT},
    {"!!seq into", "remove the \"- \" or the [ ]: this key takes no list"},
    {"cannot unmarshal",
     "write keys with values here, as \"key: value\" with a space after the colon"},
    {"not found in type overlay.Silence",
     "check the key's indentation and spelling; a silence's dates are starts_at and ends_at"},
    {"not found in type", "check the key's spelling and its indentation, or remove it"},
    {"yaml: ", QUOTE_IT},

    {"duration", DURATION},
    {"cannot be zero", "set a longer time, or remove the key to inherit the parent's"},
    {"for URL", "write a whole URL that begins with http:// or https://"},
    {"parse \"", "percent-encode special characters in the URL, and remove spaces and line breaks"},
    {"port cannot be empty", HOST_PORT},
    {"port in address", HOST_PORT},
    {"colons in address", HOST_PORT},
    {"error parsing regexp",
     "use RE2's syntax: .* for any text, and \\ before a special character"},
    {"invalid regexp value", "write a regular expression, or '' for an empty label"},
    {"label name", "use letters, digits and _, and begin with a letter"},
    {"root route must specify", "add \"receiver: NAME\" directly under \"route:\""},
    {"root route", "move the key into a child route, under \"routes:\""},
    {"no route", "add \"route:\" with a \"receiver:\", and that receiver under \"receivers:\""},
    {"missing route in", "remove the empty item"},
    {"wildcard group_by", "keep either '...' or the label names"},
    {"a receiver of its own", "copy the receiver under another name for the escalation"},
    {"duplicate", "remove one of the two"},
    {"start time cannot", "split a range across midnight into two intervals: one until 24:00, and "
                          "one from 00:00 whose days are one later"},
    {"parse timestamp", "write the time as HH:MM with two digits each, from 00:00 to 24:00"},
    {"start and end times", "give start_time and end_time in the same item"},
    {"valid weekday", "write a full English name, or a range such as monday:friday"},
    {"valid month", "write a full English name or a number, or a range such as january:march"},
    {"day of the month", "use 1 to 31, or -1 to -31 to count from the end"},
    {"before start", "split the range in two, or swap its ends"},
    {"end day must be", "split the range in two, or swap its ends"},
    {"parse range", "write one value, or a range as first:last"},
    {"invalid syntax for a number", "write a whole number, or a range as first:last"},
    {"time zone", "use a name of the IANA database, such as Europe/Berlin"},
    {"location name", "use a name of the IANA database, such as Europe/Berlin"},
    {"unknown TLS version", "use TLS10, TLS11, TLS12 or TLS13"},
    {"fallback",
     "name a receiver that has an integration, and end the chain at one without a fallback"},
    {"template syntax", "close each {{ with }}, and each if, range and with by {{ end }}"},
    {"setting header", "remove the header; credentials go under authorization or basic_auth"},
    {"custom field", "rename or remove the custom field"},
    {"kafka: unknown compression", "use none, gzip, snappy, lz4 or zstd"},
    {"at most one of", "keep only one of them"},
    {"no global ", "set it in this integration, or under \"global:\""},
    {"no Slack API URL", "set api_url here, or slack_api_url under \"global:\""},
    {"one of ", ADD_KEY},
    {"missing ", ADD_KEY},
    {"must be configured", ADD_KEY},
    {"must be set", ADD_KEY},
    {"requires a", ADD_KEY},
};

str advice_for_text(str message)
{
    for (size_t i = 0; i < ARRAY_LEN(ADVICE); i++) {
        if (str_contains(message, str_c(ADVICE[i].part)))
            return str_c(ADVICE[i].advice);
    }
    return S("");
}

// ---- characters that look like a space ---------------------------------------------------------

static str line_at(str text, uint32_t line)
{
    str found = S("");
    for (uint32_t i = 0; i < line; i++)
        str_cut(text, '\n', &found, &text);
    return found;
}

static const char *name_of_blank(uint32_t rune)
{
    if (rune == 0xa0 || rune == 0x2007 || rune == 0x202f)
        return "a no-break space";
    if (rune == 0x200b || rune == 0x2060 || rune == 0xfeff)
        return "a zero-width space";
    return (rune >= 0x2000 && rune <= 0x200a) || rune == 0x3000 ? "a wide or narrow space" : NULL;
}

// Returns advice if the line has a tab in its indentation, or an unusual space outside a comment.
static str advice_for_blanks(str file_text, uint32_t line, struct arena *mem)
{
    str text = line_at(file_text, line);
    bool is_indentation = true;
    for (size_t column = 1, bytes; text.n && !str_starts(text, S(" #")); column++) {
        uint32_t rune = utf8_decode(text, &bytes);
        if (rune == '\t' && is_indentation)
            return arena_printf(mem, "line %u has a tab in column %zu: indent with spaces", line,
                                column);
        if (name_of_blank(rune))
            return arena_printf(
                mem, "line %u has %s (U+%04X) in column %zu: replace it by an ordinary space", line,
                name_of_blank(rune), rune, column);
        is_indentation = is_indentation && (rune == ' ' || rune == '-');
        text = str_skip(text, bytes);
    }
    return S("");
}

// ---- syntax errors -----------------------------------------------------------------------------

// Removes "yaml: " and "line N: ". Upstream's number is often that of the line before.
static str without_line(str message)
{
    str number, rest;
    if (str_starts(message, S("yaml: line ")) && str_cut(str_skip(message, 6), ':', &number, &rest))
        return str_trim(rest);
    return str_starts(message, S("yaml: ")) ? str_skip(message, 6) : message;
}

void advice_for_syntax(str file_text, const struct yaml_error_place *at, struct arena *mem,
                       const struct err *err, struct diagnostic *d)
{
    str message = arena_str(mem, err_str(err));
    d->message = without_line(message);
    // The parser often notices a mistake only in the next line.
    const uint32_t lines[] = {at->line, at->line - (at->line > 1), at->context_line};
    for (size_t i = 0; i < ARRAY_LEN(lines) && d->advice.n == 0; i++)
        d->advice = advice_for_blanks(file_text, lines[i], mem);
    if (d->advice.n)
        return;
    d->advice = advice_for_text(message);
    if (at->context_line && at->context_line != at->line &&
        !str_contains(message, S("expected key")))
        d->advice = arena_printf(mem, "%.*s; see also line %u", STR(d->advice), at->context_line);
}

// ---- names -------------------------------------------------------------------------------------

struct suggestion {
    str written, nearest;
    size_t distance;
    struct buf all; // the first KEYS_LISTED_MAX names
    size_t count;
};

static void consider(struct suggestion *s, str name)
{
    size_t distance = typo_distance(s->written, name,
                                    s->written.n < 3   ? 0
                                    : s->written.n < 5 ? 1
                                                       : 2);
    if (distance < s->distance) {
        s->nearest = name;
        s->distance = distance;
    }
    if (s->count++ < KEYS_LISTED_MAX)
        buf_printf(&s->all, "%s%.*s", s->all.n ? ", " : "", STR(name));
}

static void consider_keys(struct suggestion *s, const struct yaml_struct *type)
{
    for (const struct yaml_field *f = type->fields; f->name; f++) {
        if (f->is_inline)
            consider_keys(s, f->sub);
        else
            consider(s, str_c(f->name));
    }
}

static str advice_for_key(const struct yaml_error *e, struct arena *mem)
{
    struct suggestion s = {e->node->text, .distance = TYPO_TOO_FAR, .all = {.mem = mem}};
    consider_keys(&s, e->unknown_in);
    if (e->unknown_in == &CONFIG_PART_YAML && yaml_struct_field(&CONFIG_YAML, s.written))
        return arena_printf(mem, "only the main file has this key; an included file has %.*s",
                            STR(buf_str(&s.all)));
    if (e->unknown_in == &CONFIG_YAML && str_eq(s.written, S("routes")))
        return S("move it under \"route:\"; or, if this file is included, check the main file");
    if (str_find(s.written, ':') != STR_NONE)
        return S("put a space after the colon");
    if (s.nearest.n)
        return arena_printf(mem, "did you mean \"%.*s\"?", STR(s.nearest));
    if (s.count > KEYS_LISTED_MAX)
        return S("check its spelling and its indentation, or remove it");
    return arena_printf(mem, "check its indentation, or remove it; the keys here are %.*s",
                        STR(buf_str(&s.all)));
}

static str advice_for_undefined(const struct config *c, str name, bool is_receiver,
                                struct arena *mem)
{
    struct suggestion s = {name, .distance = TYPO_TOO_FAR, .all = {.mem = mem}};
    const struct yaml_list *lists[] = {&c->mute_interval_list, &c->interval_list};
    for (size_t i = 0; is_receiver && i < c->receiver_list.count; i++)
        consider(&s, YAML_LIST_AT(&c->receiver_list, struct config_receiver, i)->name);
    for (size_t k = 0; !is_receiver && k < ARRAY_LEN(lists); k++) {
        for (size_t i = 0; i < lists[k]->count; i++)
            consider(&s, YAML_LIST_AT(lists[k], struct named_interval, i)->name);
    }
    if (s.nearest.n)
        return arena_printf(mem, "did you mean \"%.*s\"?", STR(s.nearest));
    return is_receiver ? S("define it under \"receivers:\"")
                       : S("define it under \"time_intervals:\"");
}

// Returns where the first receiver or time interval with a repeated name is, or NULL.
static const struct yaml_node *find_first(const struct config *c, str message, str name)
{
    const struct config_receiver *receiver = config_find_receiver(c, name);
    const struct named_interval *interval = config_find_interval(c, name);
    if (str_starts(message, S("notification config")))
        return receiver ? receiver->node : NULL;
    return interval ? interval->node : NULL;
}

// ---- errors of binding -------------------------------------------------------------------------

static str advice_for_value(const struct yaml_node *node)
{
    if (node->is_expanded)
        return S("check the value of the variable");
    if (node->kind == YAML_SCALAR &&
        (str_contains(node->text, S("${")) || str_starts(node->text, S("$"))))
        return S("variables are expanded only with --config.expand-env, and only as ${NAME}");
    return S("");
}

static str find_advice(const struct config *c, const struct yaml_error *e, str key,
                       struct arena *mem)
{
    str advice = advice_for_blanks(e->node->source->text, e->node->line, mem);
    if (advice.n)
        return advice;
    if (e->unknown_in)
        return advice_for_key(e, mem);
    if (!str_ends(e->text, S("is not unique")) && (advice = advice_for_value(e->node)).n)
        return advice;
    if (str_starts(e->text, S("undefined ")) || str_ends(e->text, S("which is not defined")))
        return advice_for_undefined(c, e->node->text, !str_starts(e->text, S("undefined time")),
                                    mem);
    if (str_ends(e->text, S("is not unique")))
        return S("rename or remove one of the two");
    if (str_contains(key, S("matchers[")) && !str_contains(e->text, S("regexp")))
        return S("write each matcher as one string, such as - severity=\"critical\"");
    return advice_for_text(e->text);
}

void advice_for_error(const struct config *c, const struct yaml_error *e, str key,
                      struct arena *mem, struct diagnostic *d)
{
    d->message = e->text;
    d->advice = find_advice(c, e, key, mem);
    const struct yaml_node *first =
        str_ends(e->text, S("is not unique")) ? find_first(c, e->text, e->node->text) : NULL;
    if (first)
        d->message = arena_printf(mem, "%.*s: it is also at %.*s", STR(e->text),
                                  STR(config_place_text(first, mem)));
}
