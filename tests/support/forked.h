// SPDX-License-Identifier: Apache-2.0
// forked.h: runs a part of a test in a child process, for what aborts or changes the process.
#pragma once
#include <sys/wait.h>
#include <unistd.h>

#include "tests/support/check.h"

// Returns the signal that ended the child, or 0 if `run` returned. A failed check is SIGABRT.
static inline int run_forked(void (*run)(void))
{
    int status;
    fflush(NULL);
    pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        setenv("CMOCKA_TEST_ABORT", "1", 1);
        run();
        _exit(0);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFSIGNALED(status) || WEXITSTATUS(status) == 0);
    return WIFSIGNALED(status) ? WTERMSIG(status) : 0;
}
