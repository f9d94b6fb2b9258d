// SPDX-License-Identifier: Apache-2.0
// permissions.h: makes a test obey the permissions of files, even if root runs it.
//
//   cmocka_unit_test_setup_teardown(a_read_only_file, permissions_obey, permissions_restore)
//
// It affects the calling thread, and the threads that it starts meanwhile.
#pragma once
#include <linux/capability.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "tests/support/check.h"

static inline int permissions_set(bool are_obeyed)
{
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = {0};
    if (syscall(SYS_capget, &header, sets) != 0)
        return -1;
    sets[0].effective = sets[0].permitted & ~(are_obeyed ? 1U << CAP_DAC_OVERRIDE : 0);
    return (int)syscall(SYS_capset, &header, sets);
}

static inline int permissions_obey(UNUSED void **state)
{
    return permissions_set(true);
}

static inline int permissions_restore(UNUSED void **state)
{
    return permissions_set(false);
}
