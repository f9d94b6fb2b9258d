// SPDX-License-Identifier: Apache-2.0
// service.h: a program as a service of systemd or a container runtime.
//
//   service_catch_signals ──► start ──► service_ready ──► run ──► service_stopping
//
// The service manager hears of each step at NOTIFY_SOCKET (sd_notify(3)). The watchdog's keep-alive
// comes from a timer of the core loop, so a frozen loop gets the process restarted. Without the
// variables, none of this does anything.
#pragma once
#include "base/env/env.h"

struct service {
    struct env *env;
    dur_ns keep_alive_interval;
    struct timer keep_alive;
};

// Before any thread exists. Until env_uv_on_signal takes them over, SIGHUP stays pending, and
// SIGTERM and SIGINT exit with 0: a container's first process would ignore them.
void service_catch_signals(void);

void service_ready(struct service *s, struct env *env);
void service_stopping(struct service *s); // the keep-alive ends; the stop has its own timeout

// A signal has no result, so the unit's ExecReload waits for one line on the named pipe
// TOCSIN_RELOAD_PIPE: "reloaded", or the error. An empty error is success.
void service_reloaded(str error);
