// SPDX-License-Identifier: Apache-2.0
#include "base/service/zoneinfo.h"

#include "base/env/files.h"

static const struct tzone *unknown(str name, struct err *err)
{
    err_set(err, ERR_NOT_FOUND, "unknown time zone %.*s", STR(name));
    return NULL;
}

static const struct tzone *load_built_in(str name, struct arena *mem, struct err *err)
{
    for (const char *line = ZONEINFO_BUILT_IN; line && *line;) {
        const char *file = strchr(line, '\n') + 1;
        str its_name, size_text;
        uint64_t size = 0;
        str_cut(str_from(line, (size_t)(file - 1 - line)), ' ', &its_name, &size_text);
        str_to_u64(size_text, &size);
        if (str_eq(its_name, name))
            return tzone_parse(name, str_from(file, size), mem, err);
        line = file + size;
    }
    return unknown(name, err);
}

const struct tzone *zoneinfo_load_file(struct env *env, str path, str name, struct arena *mem,
                                       struct err *err)
{
    defer(buf_done) struct buf file = {0};
    if (!env_file_read_bytes(env, path, TZONE_FILE_BYTES_MAX, &file, NULL))
        return unknown(name, err);
    return tzone_parse(name, buf_str(&file), mem, err);
}

const struct tzone *zoneinfo_load(struct env *env, str name, struct arena *mem, struct err *err)
{
    if (!tzone_name_is_valid(name))
        return unknown(name, err);
    defer(buf_done) struct buf path = {0}, file = {0};
    buf_printf(&path, ZONEINFO_DIR "/%.*s", STR(name));
    struct err why = ERR_INIT;
    if (env_file_read_bytes(env, buf_str(&path), TZONE_FILE_BYTES_MAX, &file, &why))
        return tzone_parse(name, buf_str(&file), mem, err);
    const struct tzone *zone = load_built_in(name, mem, err);
    if (!zone && why.code == ERR_TIMEOUT)
        err_set(err, ERR_TIMEOUT, "%.*s", STR(err_str(&why)));
    return zone;
}
