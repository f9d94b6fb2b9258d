// SPDX-License-Identifier: Apache-2.0
// amtool's own configuration file: defaults for flags, one "name: value" per line.
#include "alertmanager/amtool/amtool.h"
#include "base/env/files.h"
#include "base/text/yaml/yaml_bind.h"

#define CONFIG_FILE_BYTES_MAX ((size_t)1 << 20)

// The legacy name of a flag. If a file has both names, the current one wins.
#define LEGACY_NAME S("comment_required")
#define LEGACY_FOR  S("require-comment")

static bool mismatch(const struct yaml_node *n, const char *type, struct err *err)
{
    defer(buf_done) struct buf value = {.max = ERR_TEXT_BYTES};
    if (n->kind == YAML_SCALAR)
        buf_printf(&value, " `%.*s`", STR(n->text));
    return err_set(err, ERR_INVALID,
                   "yaml: unmarshal errors:\n  line %u: cannot unmarshal %.*s%.*s into %s", n->line,
                   STR(yaml_short_tag(n)), STR(buf_str(&value)), type);
}

static bool add_pairs(struct amtool_defaults *d, const struct yaml_node *document,
                      struct arena *mem, struct err *err)
{
    if (document->kind == YAML_NULL)
        return true;
    if (document->kind != YAML_MAPPING)
        return mismatch(document, "map[string]string", err);
    for (size_t i = 0; i < document->count; i++) {
        const struct yaml_member *m = &document->members[i];
        if (m->value->kind == YAML_MAPPING || m->value->kind == YAML_SEQUENCE)
            return mismatch(m->value, "string", err);
        bool is_legacy = str_eq(m->key->text, LEGACY_NAME);
        if (is_legacy && yaml_get(document, LEGACY_FOR))
            continue;
        vec_push_in(d, mem,
                    (struct yaml_str_pair){is_legacy ? LEGACY_FOR : m->key->text,
                                           m->value->kind == YAML_NULL ? S("") : m->value->text});
    }
    return true;
}

static bool add_file(struct amtool_defaults *d, struct env *env, str path, struct arena *mem,
                     struct err *err)
{
    defer(buf_done) struct buf text = {0};
    struct err why = ERR_INIT;
    struct yaml_node *document;
    if (!env_file_read_yaml(env, path, CONFIG_FILE_BYTES_MAX, &text, &why)) {
        if (why.code == ERR_NOT_FOUND)
            return true;
    } else if (yaml_parse(arena_str(mem, buf_str(&text)), &(struct yaml_options){0}, mem, &document,
                          &why) &&
               add_pairs(d, document, mem, &why)) {
        return true;
    }
    return err_set(err, why.code, "could not load config file: %.*s", STR(err_str(&why)));
}

// The prometheus/amtool.yml paths are read too, because Debian's build of amtool uses them.
bool amtool_defaults_load(struct env *env, const char *home, struct arena *mem,
                          struct amtool_defaults *ret, struct err *err)
{
    static const char *const PER_USER[] = {"amtool/config.yml", "prometheus/amtool.yml"};
    static const char *const SHARED[] = {"/etc/prometheus/amtool.yml", "/etc/amtool/config.yml"};
    *ret = (struct amtool_defaults){0};
    for (size_t i = 0; home && i < ARRAY_LEN(PER_USER); i++) {
        if (!add_file(ret, env, arena_printf(mem, "%s/.config/%s", home, PER_USER[i]), mem, err))
            return false;
    }
    for (size_t i = 0; i < ARRAY_LEN(SHARED); i++) {
        if (!add_file(ret, env, str_c(SHARED[i]), mem, err))
            return false;
    }
    return true;
}

bool amtool_default_find(void *defaults, const struct flag *flag, str *ret)
{
    const struct amtool_defaults *d = defaults;
    // The first file that sets the flag wins.
    const str *value =
        yaml_str_map_find(&(struct yaml_str_map){d->items, d->count}, str_c(flag->name));
    if (value)
        *ret = *value;
    return value != NULL;
}
