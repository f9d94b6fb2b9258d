// SPDX-License-Identifier: Apache-2.0
// amtool check-access: checks a --web.access-file before it is deployed.
//
// It is stricter than the server in one way. A name that no caller can use is probably a typo, and
// fails this check. The server only warns of such a name, so that removing a retired user from the
// web configuration blocks no restart.
#include "alertmanager/amtool/amtool.h"
#include "alertmanager/config/access/access.h"
#include "base/env/files.h"

struct check {
    struct amtool *amtool;
    size_t mistake_count;
};

static void put_mistake(void *owner, const struct err *mistake)
{
    struct check *c = owner;
    buf_printf(&c->amtool->out, "  FAILED: %.*s\n", STR(err_str(mistake)));
    c->mistake_count++;
}

static bool read_text(struct amtool *t, str path, size_t bytes_max, struct arena *mem, str *ret,
                      struct err *err)
{
    defer(buf_wipe) struct buf text = {0};
    if (!env_file_read_yaml(t->env, path, bytes_max, &text, err))
        return false;
    *ret = arena_str(mem, buf_str(&text));
    return true;
}

static bool read_web_config(struct amtool *t, struct arena *mem, struct webconf *ret,
                            struct err *err)
{
    str path = t->check.web_config_file, text;
    if (read_text(t, path, WEBCONF_BYTES_MAX, mem, &text, err) &&
        webconf_parse(text, S(""), mem, ret, err))
        return true;
    return err_wrap(err, "cannot load %.*s", STR(path));
}

bool cmd_check_access(struct amtool *t, struct err *err)
{
    if (t->args.count != 1)
        return err_set(err, ERR_INVALID, "name exactly one access file");
    defer(arena_done) struct arena mem = {0};
    struct webconf web;
    bool has_web_config = t->check.web_config_file.n > 0;
    if (has_web_config && !read_web_config(t, &mem, &web, err))
        return false;

    struct check c = {.amtool = t};
    struct access_rules rules;
    struct err mistake = ERR_INIT;
    str path = t->args.items[0], text;
    buf_printf(&t->out, "Checking '%.*s'\n", STR(path));
    if (!read_text(t, path, ACCESS_FILE_BYTES_MAX, &mem, &text, &mistake) ||
        !access_parse(text, &mem, &rules, &mistake)) {
        put_mistake(&c, &mistake);
    } else {
        access_find_unmatchable_names(&rules, put_mistake, &c);
        if (has_web_config)
            access_find_unusable_logins(&rules, &web, put_mistake, &c);
    }
    if (c.mistake_count > 0)
        return err_set(err, ERR_INVALID, "failed to validate %.*s", STR(path));
    buf_put(&t->out, has_web_config ? S("  SUCCESS\n")
                                    : S("  SUCCESS, but a misspelt login can only be found with "
                                        "--web.config.file\n"));
    return true;
}
