// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/vmalert_senders/senders.h"

int main(void)
{
    return test_notifiers() + test_destinations() + test_resend() + test_remembered() +
           test_remote_write() + test_kept();
}
