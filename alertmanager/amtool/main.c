// SPDX-License-Identifier: Apache-2.0
// amtool's main function, which connects amtool.c to the process's streams and environment.
#define BANNED_ALLOW_IMPURE
#include <errno.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "alertmanager/amtool/amtool.h"
#include "base/io/loop/env_uv.h"
#include "base/io/process/console.h"
#include "base/text/terminal.h"

#define PASSWD_ENTRY_BYTES_MAX 16384

static bool find_file(UNUSED void *owner, str path, struct err *err)
{
    struct arena mem = {0};
    struct stat st;
    int status = stat(arena_c(&mem, path), &st);
    arena_done(&mem);
    if (status != 0)
        return err_set(err, ERR_NOT_FOUND, "path '%.*s' does not exist", STR(path));
    return !S_ISDIR(st.st_mode) || err_set(err, ERR_INVALID, "'%.*s' is a directory", STR(path));
}

static void write_all(void *owner, bool is_error, str text)
{
    FILE *to = is_error ? stderr : stdout;
    int *failure = owner; // errno of the first write that failed
    errno = 0;
    // amtool_flush has already escaped the text for stdout; escaping again would break its colours.
    bool ok = (is_error ? console_write(to, text) : fwrite(text.p, 1, text.n, to) == text.n) &&
              fflush(to) == 0;
    if (!ok && *failure == 0)
        *failure = errno;
}

// Returns the user's name, or "" if it is unknown. The result may point into `room`.
static const char *find_user(char *room, size_t bytes)
{
    struct passwd entry, *found = NULL;
    const char *variable = getenv("USER");
    if (getpwuid_r(getuid(), &entry, room, bytes, &found) == 0 && found)
        return found->pw_name;
    return variable ? variable : "";
}

static void complain(const struct err *err, bool has_empty_line)
{
    defer(buf_done) struct buf head = {0};
    buf_put(&head, S("amtool: error:"));
    terminal_paint(&head, 0, console_has_colours(STDERR_FILENO) ? PAINT_RED : PAINT_NONE);
    fprintf(stderr, "%.*s ", STR(buf_str(&head)));
    console_write(stderr, err_str(err));
    fputs(has_empty_line ? "\n\n" : "\n", stderr);
}

static const char *find_variable(UNUSED void *owner, const char *name)
{
    return getenv(name);
}

int main(int argc, char **argv)
{
    static char user_room[PASSWD_ENTRY_BYTES_MAX];
    struct err err = ERR_INIT;
    struct stat st;
    struct log_sink sink;
    int write_failure = 0;
    struct env *env = env_uv_new(&(struct env_uv_options){0}, &err);
    if (!env) {
        complain(&err, false);
        return 1;
    }
    env_uv_log_sink_init(&sink, env);
    sink.level = LOG_WARN;
    struct amtool_world world = {
        .env = env,
        .wait = env_uv_run,
        .wake = env_uv_stop,
        .find_file = find_file,
        .write = write_all,
        .owner = &write_failure,
        .user = find_user(user_room, sizeof(user_room)),
        .env_find = find_variable,
        .home = getenv("HOME"),
        .tz = getenv("TZ"),
        .is_stdin_interactive = fstat(0, &st) != 0 || S_ISCHR(st.st_mode),
        .is_terminal = console_is_terminal(STDOUT_FILENO),
        .columns = console_columns(STDOUT_FILENO),
        .has_error_colours = console_has_colours(STDERR_FILENO),
        .has_colours = console_has_colours(STDOUT_FILENO),
    };
    struct amtool t = {.world = &world, .env = env};
    bool ok = amtool_run(&t, argc, argv, &err);
    amtool_flush(&t);
    if (write_failure != 0 && write_failure != EPIPE) // EPIPE: the reader wanted no more
        ok = err_set(&err, ERR_IO, "write: %s", strerror(write_failure));
    if (!ok && err.code != ERR_NONE)
        complain(&err, !t.has_plain_error);
    amtool_done(&t);
    env_uv_free(env);
    return ok ? 0 : 1;
}
