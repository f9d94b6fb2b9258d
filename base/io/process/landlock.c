// SPDX-License-Identifier: Apache-2.0
#include "base/io/process/landlock.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/landlock.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/io/files/files.h"
#include "base/io/process/seccomp.h"

#define FS(name)    LANDLOCK_ACCESS_FS_##name
#define FS_REFER    (1ULL << 13) // since version 2 of the interface; older headers lack both
#define FS_TRUNCATE (1ULL << 14) // since version 3

#define FS_WRITING (FS(WRITE_FILE) | FS_TRUNCATE)
#define FS_SOCKETS (FS(MAKE_SOCK) | FS(REMOVE_FILE))
#define FS_FILES                                                                                   \
    (FS_WRITING | FS(MAKE_REG) | FS(REMOVE_FILE) | FS(MAKE_DIR) | FS(REMOVE_DIR) | FS_REFER)
#define FS_NEVER (FS(EXECUTE) | FS(MAKE_SYM) | FS(MAKE_FIFO) | FS(MAKE_CHAR) | FS(MAKE_BLOCK))

static long find_version(void)
{
    return syscall(SYS_landlock_create_ruleset, NULL, 0, LANDLOCK_CREATE_RULESET_VERSION);
}

// An inherited seccomp filter may kill the process for a call that it does not list, as systemd's
// SystemCallFilter does. A child process therefore tries the calls first.
static bool survives_calls(void)
{
    signal(SIGCHLD, SIG_DFL); // if it is ignored, waitpid has no status to report
    pid_t child = fork();
    if (child == 0) {
        prctl(PR_SET_DUMPABLE, 0);
        find_version();
        syscall(SYS_landlock_add_rule, -1, 0, NULL, 0);
        syscall(SYS_landlock_restrict_self, -1, 0);
        _exit(0);
    }
    int status;
    return child > 0 && waitpid(child, &status, 0) == child && WIFEXITED(status);
}

bool landlock_init(struct landlock *l, struct err *err)
{
    *l = (struct landlock){.fd = -1, .handled = FS_FILES | FS(MAKE_SOCK) | FS_NEVER};
    if (seccomp_is_active() && !survives_calls())
        return err_set(err, ERR_UNSUPPORTED, "an inherited system call filter forbids Landlock");
    long version = find_version();
    if (version < 3)
        l->handled &= ~FS_TRUNCATE;
    if (version < 2)
        l->handled &= ~FS_REFER;
    const struct landlock_ruleset_attr rules = {.handled_access_fs = l->handled};
    l->fd = (int)syscall(SYS_landlock_create_ruleset, &rules, sizeof(rules), 0);
    return l->fd >= 0 || err_os(err, ERR_UNSUPPORTED, errno, "Landlock is unavailable");
}

void landlock_done(struct landlock *l)
{
    close_p(&l->fd);
}

bool landlock_allow(struct landlock *l, enum landlock_access access, const char *path,
                    struct err *err)
{
    static const uint64_t RIGHTS[] = {
        [LANDLOCK_FILES] = FS_FILES,
        [LANDLOCK_SOCKETS] = FS_SOCKETS,
        [LANDLOCK_WRITING] = FS_WRITING,
    };
    struct stat st;
    defer(close_p) int fd = open(path, O_PATH | O_CLOEXEC);
    if (fd < 0 || fstat(fd, &st) != 0)
        return err_os(err, ERR_IO, errno, "open %s", path);
    const struct landlock_path_beneath_attr rule = {
        .allowed_access = (S_ISDIR(st.st_mode) ? RIGHTS[access] : FS_WRITING) & l->handled,
        .parent_fd = fd,
    };
    // EBADFD: /dev/stdout is a pipe or a socket, which Landlock does not restrict.
    return syscall(SYS_landlock_add_rule, l->fd, LANDLOCK_RULE_PATH_BENEATH, &rule, 0) == 0 ||
           errno == EBADFD || err_os(err, ERR_IO, errno, "add a Landlock rule for %s", path);
}

bool landlock_restrict(const struct landlock *l, struct err *err)
{
    return syscall(SYS_landlock_restrict_self, l->fd, 0) == 0 ||
           err_os(err, ERR_UNSUPPORTED, errno, "Landlock is unavailable");
}
