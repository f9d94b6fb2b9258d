// SPDX-License-Identifier: Apache-2.0
#include "base/io/process/seccomp.h"

#include <errno.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/io/loop/io.h"

#if defined(__x86_64__) && !defined(__ILP32__)
#define NATIVE_ARCH AUDIT_ARCH_X86_64
#elif defined(__aarch64__)
#define NATIVE_ARCH AUDIT_ARCH_AARCH64
#endif

bool seccomp_is_active(void)
{
    return prctl(PR_GET_SECCOMP) > 0;
}

#ifdef NATIVE_ARCH

#define X32_CALLS_FIRST 0x40000000 // the x32 ABI has the architecture of x86-64, and other numbers

// Classic BPF. An IF_ statement runs the next `count` statements if it holds, and else skips them.
#define LOAD(member) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, member))
#define IF_IS(value, count)       BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, 0, count)
#define IF_NOT(value, count)      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, count, 0)
#define IF_AT_LEAST(value, count) BPF_JUMP(BPF_JMP | BPF_JGE | BPF_K, value, 0, count)
#define IF_HAS(bits, count)       BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, bits, 0, count)
#define IF_LACKS(bits, count)     BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, bits, count, 0)
#define ALLOW                     BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)
#define FAIL(errnum)              BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | (errnum))

#define DENY(call) IF_IS(SYS_##call, 1), FAIL(EPERM)
// Denies the call if `test`, IF_HAS or IF_LACKS, holds for the lower half of an argument.
#define DENY_IF(call, index, test, bits)                                                           \
    IF_IS(SYS_##call, 4), LOAD(args[index]), test(bits, 1), FAIL(EPERM), ALLOW

// clang-format off
static const struct sock_filter FILTER[] = {
    LOAD(arch), IF_NOT(NATIVE_ARCH, 1), FAIL(EPERM),
    LOAD(nr), IF_AT_LEAST(X32_CALLS_FIRST, 1), FAIL(EPERM),

    // Other processes. A filter cannot read the flags of clone3; after ENOSYS, libc uses clone.
    IF_IS(SYS_clone3, 1), FAIL(ENOSYS),
#ifdef __SANITIZE_ADDRESS__ // the leak check at the exit starts a process that traces this one
    DENY_IF(clone, 0, IF_LACKS, CLONE_THREAD | CLONE_UNTRACED),
#else
    DENY_IF(clone, 0, IF_LACKS, CLONE_THREAD), DENY(ptrace),
#endif
#ifdef SYS_fork
    DENY(fork), DENY(vfork),
#endif
    DENY(execve), DENY(execveat), DENY(process_vm_readv), DENY(process_vm_writev), DENY(pidfd_getfd),

    // New code.
#ifdef TOCSIN_STATIC
    DENY_IF(mmap, 2, IF_HAS, PROT_EXEC),
#else // shared libraries are loaded later, for Kafka and name resolution
    IF_IS(SYS_mmap, 9),
        LOAD(args[2]), IF_LACKS(PROT_EXEC, 1), ALLOW,
        IF_HAS(PROT_WRITE, 1), FAIL(EPERM),
        LOAD(args[3]), IF_HAS(MAP_ANONYMOUS | MAP_SHARED, 1), FAIL(EPERM),
        ALLOW,
#endif
    DENY_IF(mprotect, 2, IF_HAS, PROT_EXEC), DENY(pkey_mprotect), DENY(shmat), DENY(memfd_create),
    DENY(personality),

    // Interfaces that bypass this filter, or that exploits of the kernel often use.
    DENY(io_uring_setup), DENY(bpf), DENY(perf_event_open), DENY(userfaultfd), DENY(keyctl),
    DENY(add_key), DENY(request_key), DENY(unshare), DENY(setns),

    // The machine, for a server that runs as root.
    DENY(mount), DENY(umount2), DENY(pivot_root), DENY(chroot), DENY(fsopen), DENY(fspick),
    DENY(open_tree), DENY(move_mount), DENY(open_by_handle_at), DENY(init_module),
    DENY(finit_module), DENY(delete_module), DENY(kexec_load), DENY(kexec_file_load), DENY(reboot),
    DENY(swapon), DENY(swapoff), DENY(settimeofday), DENY(clock_settime),

    ALLOW,
};
// clang-format on

static bool install(const struct sock_fprog *program)
{
    // An inherited filter may kill a process that calls seccomp(), but allows prctl().
    if (seccomp_is_active())
        return prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, program) == 0;
    // Without this flag, Linux 4.17 to 5.15 turns off part of the CPU's speculative execution.
    unsigned flags = SECCOMP_FILTER_FLAG_SPEC_ALLOW;
    return syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, program) == 0 ||
           (errno == EINVAL && syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, 0, program) == 0);
}

bool seccomp_restrict(struct err *err)
{
    const struct sock_fprog program = {ARRAY_LEN(FILTER), (struct sock_filter *)FILTER};
    return install(&program) || err_os(err, ERR_UNSUPPORTED, errno, "seccomp is unavailable");
}

#else

bool seccomp_restrict(struct err *err)
{
    return err_set(err, ERR_UNSUPPORTED, "the seccomp filter exists only for amd64 and arm64");
}

#endif
