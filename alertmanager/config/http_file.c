// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/config/http_file.h"

#include "alertmanager/config/config_httpconf.h"
#include "base/env/files.h"

#define HTTP_CONFIG_BYTES_MAX ((size_t)1 << 20)

bool http_file_load(struct env *env, str path, struct arena *mem, const struct httpconf **ret,
                    struct err *err)
{
    defer(buf_wipe) struct buf text = {0};
    struct http_conf *conf = http_conf_default(mem);
    struct yaml_node *document;
    str dir, name;
    if (!env_file_read_yaml(env, path, HTTP_CONFIG_BYTES_MAX, &text, err) ||
        !yaml_parse(arena_str(mem, buf_str(&text)), &(struct yaml_options){0}, mem, &document,
                    err) ||
        !yaml_bind(&(struct yaml_binder){.mem = mem}, document, &HTTP_CONF_YAML, conf, err))
        return err_wrap(err, "failed to load HTTP config file");
    if (!str_cut_last(path, '/', &dir, &name))
        dir = S(".");
    http_conf_join_dir(conf, dir.n ? dir : S("/"), mem);
    *ret = config_httpconf(conf, mem);
    return true;
}
