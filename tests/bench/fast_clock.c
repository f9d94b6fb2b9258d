// SPDX-License-Identifier: Apache-2.0
// A library for LD_PRELOAD that makes the clocks of a server run SPEED times as fast; see churn.py.
// All processes agree on the time, because the clocks have gained on the real ones since the boot.
#include <dlfcn.h>
#include <stdint.h>
#include <sys/epoll.h>
#include <time.h>

#define SPEED  100
#define SECOND 1000000000

// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name): libc's names are reserved
int clock_gettime(clockid_t id, struct timespec *ret)
{
    static thread_local typeof(clock_gettime) *real;
    real = real ?: (typeof(real))dlsym(RTLD_NEXT, "clock_gettime");
    struct timespec up;
    if (real(id, ret) != 0 || real(CLOCK_MONOTONIC, &up) != 0)
        return -1;
    int64_t ns = ret->tv_nsec + (SPEED - 1) * up.tv_nsec;
    *ret = (struct timespec){ret->tv_sec + (SPEED - 1) * up.tv_sec + ns / SECOND, ns % SECOND};
    return 0;
}

int epoll_wait(int fd, struct epoll_event *events, int count, int ms)
{
    return epoll_pwait(fd, events, count, ms > 0 ? (ms - 1) / SPEED + 1 : ms, NULL);
}
// NOLINTEND(readability-inconsistent-declaration-parameter-name)
