// SPDX-License-Identifier: Apache-2.0
// Fails a fuzzer when one input needs too much CPU time. libFuzzer's -timeout counts wall-clock
// time, which depends on the machine's load. The linker's --wrap puts this around every target.
#include <signal.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/time.h>
#include <unistd.h>

#define INPUT_CPU_SECONDS_MAX 20

int __real_LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int __wrap_LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

// libFuzzer catches the abort, prints the stack and saves the input.
static void on_limit(int signal_number)
{
    static const char TEXT[] = "the input exceeds the CPU time limit\n";
    (void)signal_number;
    (void)!write(STDERR_FILENO, TEXT, sizeof(TEXT) - 1);
    abort();
}

__attribute__((constructor)) static void install_handler(void)
{
    signal(SIGPROF, on_limit);
}

int __wrap_LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    setitimer(ITIMER_PROF, &(struct itimerval){.it_value.tv_sec = INPUT_CPU_SECONDS_MAX}, NULL);
    return __real_LLVMFuzzerTestOneInput(data, size);
}
