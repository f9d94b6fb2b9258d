// SPDX-License-Identifier: Apache-2.0
// A disk that hangs, for end-to-end tests: preloaded into a program (LD_PRELOAD), it lets no call
// return that changes files below $HANGING_FOLDER while the file $HANGING_WHILE exists. A real one
// does no less: once its journal waits for the disk, a file system lets writers wait as well.
// With $HANGING_CALLS=syncs, only fsync and fdatasync wait.
//
// While $HANGING_WHILE exists, the syncs of paths that match the pattern $FAILING_SYNCS fail.
//
// While the named pipe $HANGING_WHILE exists, it is opened in place of the file $HANGING_FILE.
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define REAL(name) ((typeof(&name))dlsym(RTLD_NEXT, #name))

static void wait_for_disk(const char *path, bool is_sync)
{
    const char *calls = getenv("HANGING_CALLS");
    if (!is_sync && calls && strcmp(calls, "syncs") == 0)
        return;
    const char *folder = getenv("HANGING_FOLDER"), *flag = getenv("HANGING_WHILE");
    while (folder && flag && strncmp(path, folder, strlen(folder)) == 0 && access(flag, F_OK) == 0)
        usleep(10000);
}

static void path_of(int fd, char path[PATH_MAX])
{
    char link[64];
    snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
    ssize_t n = readlink(link, path, PATH_MAX - 1);
    path[n > 0 ? n : 0] = '\0';
}

static void wait_for_fd(int fd, bool is_sync)
{
    char path[PATH_MAX];
    path_of(fd, path);
    wait_for_disk(path, is_sync);
}

static bool sync_fails(int fd) // sets errno if so
{
    char path[PATH_MAX];
    path_of(fd, path);
    const char *pattern = getenv("FAILING_SYNCS"), *flag = getenv("HANGING_WHILE");
    if (!pattern || !flag || fnmatch(pattern, path, 0) != 0 || access(flag, F_OK) != 0)
        return false;
    errno = EIO;
    return true;
}

// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name): libc's names are reserved
int open(const char *path, int flags, ...)
{
    va_list args;
    va_start(args, flags);
    mode_t mode = flags & O_CREAT ? va_arg(args, mode_t) : 0;
    va_end(args);
    if ((flags & O_ACCMODE) != O_RDONLY)
        wait_for_disk(path, false);
    const char *file = getenv("HANGING_FILE"), *pipe_path = getenv("HANGING_WHILE");
    if (file && pipe_path && strcmp(path, file) == 0 && access(pipe_path, F_OK) == 0)
        path = pipe_path;
    return REAL(open)(path, flags, mode);
}

ssize_t write(int fd, const void *data, size_t n)
{
    wait_for_fd(fd, false);
    return REAL(write)(fd, data, n);
}

ssize_t pwrite64(int fd, const void *data, size_t n, off64_t offset)
{
    wait_for_fd(fd, false);
    return REAL(pwrite64)(fd, data, n, offset);
}

int ftruncate(int fd, off_t bytes)
{
    wait_for_fd(fd, false);
    return REAL(ftruncate)(fd, bytes);
}

int fsync(int fd)
{
    wait_for_fd(fd, true);
    return sync_fails(fd) ? -1 : REAL(fsync)(fd);
}

int fdatasync(int fd)
{
    wait_for_fd(fd, true);
    return sync_fails(fd) ? -1 : REAL(fdatasync)(fd);
}

int rename(const char *from, const char *to)
{
    wait_for_disk(to, false);
    return REAL(rename)(from, to);
}
// NOLINTEND(readability-inconsistent-declaration-parameter-name)
