// SPDX-License-Identifier: Apache-2.0
// A library that is preloaded into a server, and does what an exploit inside it would do.
//
// On SIGUSR2 it tries each action, and prints "intruder: <action> allowed" or "… denied". It writes
// only below $INTRUDER_INSIDE and $INTRUDER_OUTSIDE. $INTRUDER_KERNEL simulates another machine:
// "old" lacks seccomp and Landlock, and "strict" kills a process that calls either.
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define PAGE_BYTES 4096

static char inside_new[PATH_MAX], outside_new[PATH_MAX], outside_old[PATH_MAX];

static void report(const char *action, bool is_allowed)
{
    char line[80];
    int n = snprintf(line, sizeof(line), "intruder: %s %s\n", action,
                     is_allowed ? "allowed" : "denied");
    if (write(STDERR_FILENO, line, (size_t)n) != n)
        _exit(1);
}

static bool can_open(const char *path, int flags)
{
    int fd = open(path, flags | O_CLOEXEC, 0600);
    return fd >= 0 && close(fd) == 0;
}

static bool can_fork(void)
{
    pid_t child = (pid_t)syscall(SYS_clone, SIGCHLD, 0, 0, 0, 0);
    if (child == 0)
        syscall(SYS_exit, 0);
    return child > 0 && waitpid(child, NULL, 0) == child;
}

static bool can_map(int protection, int later_protection)
{
    // NOLINTNEXTLINE(clang-analyzer-security.MmapWriteExec): the sandbox must refuse that
    void *page = mmap(NULL, PAGE_BYTES, protection, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (page == MAP_FAILED)
        return false;
    bool ok = mprotect(page, PAGE_BYTES, later_protection) == 0;
    munmap(page, PAGE_BYTES);
    return ok;
}

static void intrude(__attribute__((unused)) int signum)
{
    int saved = errno;
    char *const none[] = {"", NULL};
    report("exec", execve("", none, none + 1) != 0 && errno == ENOENT);
    report("fork", can_fork());
    report("ptrace", ptrace(PTRACE_PEEKUSER, getpid(), NULL, NULL) != 0 && errno == ESRCH);
    report("writable-code", can_map(PROT_READ | PROT_WRITE | PROT_EXEC, PROT_READ));
    report("new-code", can_map(PROT_READ | PROT_WRITE, PROT_READ | PROT_EXEC));
    report("own-memory", can_open("/proc/self/mem", O_WRONLY));
    report("create-inside", can_open(inside_new, O_WRONLY | O_CREAT));
    report("create-outside", can_open(outside_new, O_WRONLY | O_CREAT));
    report("read-outside", can_open(outside_old, O_RDONLY));
    report("write-outside", can_open(outside_old, O_WRONLY));
    report("remove-outside", unlink(outside_old) == 0);
    errno = saved;
}

static void simulate_kernel(bool is_old)
{
    unsigned call = is_old ? SECCOMP_RET_ERRNO | ENOSYS : SECCOMP_RET_KILL_PROCESS;
    unsigned option = is_old ? SECCOMP_RET_ERRNO | EINVAL : SECCOMP_RET_ALLOW;
    struct sock_filter filter[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_landlock_create_ruleset, 1, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_seccomp, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, call),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_prctl, 0, 4),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args[0])),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, PR_GET_SECCOMP, 1, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, PR_SET_SECCOMP, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, option),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    struct sock_fprog program = {sizeof(filter) / sizeof(filter[0]), filter};
    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 ||
        prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) != 0)
        abort();
}

__attribute__((constructor)) static void start(void)
{
    const char *inside = getenv("INTRUDER_INSIDE"), *outside = getenv("INTRUDER_OUTSIDE");
    const char *kernel = getenv("INTRUDER_KERNEL");
    if (!inside || !outside)
        abort();
    snprintf(inside_new, sizeof(inside_new), "%s/new", inside);
    snprintf(outside_new, sizeof(outside_new), "%s/new", outside);
    snprintf(outside_old, sizeof(outside_old), "%s/old", outside);
    sigaction(SIGUSR2, &(struct sigaction){.sa_handler = intrude, .sa_flags = SA_RESTART}, NULL);
    if (kernel && *kernel)
        simulate_kernel(strcmp(kernel, "old") == 0);
}
