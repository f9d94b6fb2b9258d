// SPDX-License-Identifier: Apache-2.0
#define BANNED_ALLOW_IMPURE
#include "base/io/process/sandbox.h"

#include <dirent.h>
#include <libgen.h>
#include <limits.h>
#include <sys/prctl.h>
#include <sys/stat.h>

#include "base/io/files/files.h"
#include "base/io/process/landlock.h"
#include "base/io/process/seccomp.h"
#include "base/io/process/service.h"

void sandbox_allow(struct sandbox *s, enum sandbox_use use, str path)
{
    if (path.n > 0)
        vec_push_in(&s->paths, s->mem, (struct sandbox_path){use, path});
}

// ---- writes ------------------------------------------------------------------------------------

static const char *parent_of(struct arena *mem, str path)
{
    return dirname((char *)arena_c(mem, path));
}

// An operator may have moved a file such as history.db to another volume, and left a symbolic link.
// SQLite creates its other files beside the link's target, so the rule is for that directory.
static bool allow_link_targets(struct landlock *l, const char *directory, struct err *err)
{
    defer(arena_done) struct arena mem = {0};
    bool ok = true;
    DIR *d = opendir(directory);
    for (const struct dirent *entry; ok && d && (entry = readdir(d)) != NULL;) {
        const char *path = arena_c(&mem, arena_printf(&mem, "%s/%s", directory, entry->d_name));
        char target[PATH_MAX];
        struct stat st;
        if (lstat(path, &st) == 0 && S_ISLNK(st.st_mode) && realpath(path, target) &&
            stat(target, &st) == 0)
            ok = landlock_allow(l, LANDLOCK_FILES, S_ISREG(st.st_mode) ? dirname(target) : target,
                                err);
    }
    if (d)
        closedir(d);
    return ok;
}

static bool allow_path(struct landlock *l, const struct sandbox_path *p, struct arena *mem,
                       struct err *err)
{
    const char *path = arena_c(mem, p->path);
    switch (p->use) {
    case SANDBOX_DIRECTORY:
        files_dir_make(NULL, p->path, NULL); // the next call reports a missing directory
        return landlock_allow(l, LANDLOCK_FILES, path, err) && allow_link_targets(l, path, err);
    case SANDBOX_SOCKET:
        return landlock_allow(l, LANDLOCK_SOCKETS, parent_of(mem, p->path), err);
    case SANDBOX_PIPE:
        return landlock_allow(l, LANDLOCK_WRITING, parent_of(mem, p->path), err);
    }
    return false;
}

// If a path cannot be allowed now, no write is restricted: the operator may yet repair that path.
static bool restrict_writes(const struct sandbox *s, struct err *err)
{
    if (s->why_writes_are_open)
        return err_set(err, ERR_INVALID, "%s", s->why_writes_are_open);
    defer(landlock_done) struct landlock l = {.fd = -1};
    bool ok = landlock_init(&l, err);
    for (size_t i = 0; ok && i < s->paths.count; i++)
        ok = allow_path(&l, &s->paths.items[i], s->mem, err);
#ifdef TOCSIN_COVERAGE_DIR // gcov writes its counters at the exit
    ok = ok && landlock_allow(&l, LANDLOCK_FILES, TOCSIN_COVERAGE_DIR, err);
#endif
    return ok && landlock_restrict(&l, err);
}

static void put_writable_paths(struct buf *text, const struct sandbox *s)
{
    buf_put(text, s->paths.count ? S("Landlock allows writes only to ")
                                 : S("Landlock allows no writes to files"));
    for (size_t i = 0; i < s->paths.count; i++)
        buf_printf(text, "%s%.*s", i ? ", " : "", STR(s->paths.items[i].path));
}

// ---- both parts --------------------------------------------------------------------------------

str sandbox_enter(struct sandbox *s)
{
    struct err writes = ERR_INIT, calls = ERR_INIT;
    sandbox_allow(s, SANDBOX_PIPE, str_c(service_reload_pipe()));
    prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); // if this fails, both parts fail too, except for root
    bool are_writes_restricted = restrict_writes(s, &writes); // first, because it may fork

    struct buf text = {.mem = s->mem};
    if (seccomp_restrict(&calls))
        buf_put(&text, S("A seccomp filter denies exec, fork, ptrace and writable code. "));
    else
        buf_printf(&text, "System calls are not restricted: %.*s. ", STR(err_str(&calls)));
    if (are_writes_restricted)
        put_writable_paths(&text, s);
    else
        buf_printf(&text, "Writes are not restricted: %.*s", STR(err_str(&writes)));
    return buf_str(&text);
}
