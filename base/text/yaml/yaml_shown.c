// SPDX-License-Identifier: Apache-2.0
// Keeps credentials out of the errors about a YAML file.
#include "base/text/web/secrets.h"
#include "base/text/web/shown_url.h"
#include "base/text/yaml/yaml.h"

#define NAME_BYTES_MAX    64
#define KEYS_FOLLOWED_MAX 32

// Returns the start of the text, up to what may separate a key from its value.
static str name_of(str text)
{
    size_t n = 0;
    while (n < MIN(text.n, (size_t)NAME_BYTES_MAX) && (uint8_t)text.p[n] > ' ' &&
           !strchr(":=;'\"", text.p[n]))
        n++;
    return str_slice(text, 0, n);
}

static bool names_credential(str text)
{
    str name = name_of(text);
    return is_secret_name(name) || str_ends(name, S("url")) || str_contains(name, S("header")) ||
           str_eq(name, S("credentials")) || str_eq(name, S("sigv4"));
}

static bool is_under_credential(const struct yaml_node *node)
{
    for (size_t i = 0; (node = node->under); i++) {
        if (i == KEYS_FOLLOWED_MAX || names_credential(node->text))
            return true;
    }
    return false;
}

// Turns "token:abc", which lacks the space after the colon, into "token:<secret>".
static str without_value(str text, struct arena *mem)
{
    size_t n = name_of(text).n + 1;
    return n < text.n ? arena_printf(mem, "%.*s" SECRETS_MASK, STR(str_slice(text, 0, n))) : text;
}

str yaml_shown_value(const struct yaml_node *value, struct arena *mem)
{
    str text = value->written.n ? value->written : value->text;
    if (is_under_credential(value))
        return S(SECRETS_MASK);
    return names_credential(text) ? without_value(text, mem) : text;
}

str yaml_shown_key(const struct yaml_node *key, struct arena *mem)
{
    str cut = without_value(key->text, mem);
    if (cut.p != key->text.p && names_credential(key->text))
        return cut;
    if (!key->is_bare_key)
        return key->text;
    // In {token: abc,def}, the rest of the value has become a key.
    return is_under_credential(key) ? S(SECRETS_MASK) : cut;
}
