// SPDX-License-Identifier: Apache-2.0
#define BANNED_ALLOW_IMPURE
#include "base/io/process/sandbox.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/io/files/files.h"
#include "base/io/process/landlock.h"
#include "base/io/process/seccomp.h"
#include "base/io/process/service.h"

static const char *parent_of(struct arena *mem, str path)
{
    return dirname(arena_c(mem, path));
}

void sandbox_allow(struct sandbox *s, enum sandbox_use use, str path)
{
    for (size_t i = 0; i < s->paths.count; i++) {
        if (s->paths.items[i].use == use && str_eq(s->paths.items[i].path, path))
            return;
    }
    if (path.n > 0)
        vec_push_in(&s->paths, s->mem, (struct sandbox_path){use, path});
}

void sandbox_allow_beside_link(struct sandbox *s, str path)
{
    char target[PATH_MAX];
    ssize_t n = readlink(arena_c(s->mem, path), target, sizeof(target));
    if (n <= 0)
        return;
    str whole = str_from(target, (size_t)n);
    if (target[0] != '/')
        whole = arena_printf(s->mem, "%s/%.*s", parent_of(s->mem, path), STR(whole));
    sandbox_allow(s, SANDBOX_DIRECTORY, str_c(parent_of(s->mem, whole)));
}

// ---- writes ------------------------------------------------------------------------------------

// The path may also be a file. If it does not exist, the error says why it was not created.
static bool allow_directory(struct landlock *l, const char *path, struct err *err)
{
    return (access(path, F_OK) == 0 || files_dir_make(NULL, str_c(path), err)) &&
           landlock_allow(l, LANDLOCK_FILES, path, err);
}

static bool allow_path(struct landlock *l, const struct sandbox_path *p, struct arena *mem,
                       struct err *err)
{
    const char *path = arena_c(mem, p->path);
    switch (p->use) {
    case SANDBOX_DIRECTORY:
        return allow_directory(l, path, err);
    case SANDBOX_SOCKET:
        return landlock_allow(l, LANDLOCK_SOCKETS, parent_of(mem, p->path), err);
    case SANDBOX_PIPE:
        return landlock_allow(l, LANDLOCK_WRITING, parent_of(mem, p->path), err);
    }
    return false;
}

// Creates and removes a file in the directory. Returns 0, or the errno of the failure.
static int try_write(struct arena *mem, str directory)
{
    char *path = arena_c(mem, arena_printf(mem, "%.*s/.sandbox-XXXXXX", STR(directory)));
    defer(close_p) int fd = mkostemp(path, O_CLOEXEC);
    if (fd < 0)
        return errno;
    unlink(path);
    return 0;
}

// Returns whether the rules deny a write that succeeds without them. That happens on 9p, where a
// directory gets a new inode at each lookup, so that its rule matches nothing. A child process
// makes the attempt, because Landlock cannot be undone.
static bool do_rules_deny(const struct landlock *l, struct arena *mem, str directory)
{
    signal(SIGCHLD, SIG_DFL); // if it is ignored, waitpid has no status to report
    pid_t child = fork();
    if (child == 0) {
        bool is_writable = try_write(mem, directory) == 0;
        _exit(is_writable && landlock_restrict(l, NULL) ? try_write(mem, directory) : 0);
    }
    int status;
    if (child < 0 || waitpid(child, &status, 0) != child)
        return false;
    return WIFEXITED(status) && WEXITSTATUS(status) == EACCES;
}

static bool check_rules(struct sandbox *s, const struct landlock *l, struct err *err)
{
    for (size_t i = 0; i < s->paths.count; i++) {
        const struct sandbox_path *p = &s->paths.items[i];
        if (p->use != SANDBOX_DIRECTORY || !do_rules_deny(l, s->mem, p->path))
            continue;
        s->has_unfit_directory = true;
        return err_set(
            err, ERR_UNSUPPORTED,
            "Landlock does not work on the file system of %.*s, and would deny every write there",
            STR(p->path));
    }
    return true;
}

// If a path cannot be allowed now, no write is restricted: the operator may yet repair that path.
static bool restrict_writes(struct sandbox *s, struct err *err)
{
    if (s->why_writes_are_open)
        return err_set(err, ERR_INVALID, "%s", s->why_writes_are_open);
    defer(landlock_done) struct landlock l = {.fd = -1};
    bool ok = landlock_init(&l, err);
    for (size_t i = 0; ok && i < s->paths.count; i++)
        ok = allow_path(&l, &s->paths.items[i], s->mem, err);
    // An event file may name one of these, which gives the process nothing that it lacks.
    static const char *const DEVICES[] = {"/dev/null", "/dev/stdout", "/dev/stderr"};
    for (size_t i = 0; ok && i < ARRAY_LEN(DEVICES); i++)
        landlock_allow(&l, LANDLOCK_WRITING, DEVICES[i], NULL);
#ifdef TOCSIN_COVERAGE_DIR // gcov writes its counters at the exit
    ok = ok && landlock_allow(&l, LANDLOCK_FILES, TOCSIN_COVERAGE_DIR, err);
#endif
    return ok && check_rules(s, &l, err) && landlock_restrict(&l, err);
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
