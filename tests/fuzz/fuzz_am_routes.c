// SPDX-License-Identifier: Apache-2.0
// A script of requests to a whole Alertmanager, with the checks of rig.h. The bits of the first
// byte choose its flags.
#include "tests/fuzz/rig_am.h"

#define REQUESTS_MAX 12

enum { WITH_PREFIX = 1, WITH_HISTORY = 2, WITH_LIMITS = 4, WITH_CLASSIC_MATCHERS = 8 };

static const char CONFIG[] =
    "route:\n"
    "  receiver: hook\n"
    "  group_by: [alertname]\n"
    "  group_wait: 0s\n"
    "  routes: [{matchers: [team=~'d.*'], group_by: [...], mute_time_intervals: [always]}]\n"
    "time_intervals: [{name: always, time_intervals: [{}]}]\n"
    "inhibit_rules: [{source_matchers: [severity=critical], target_matchers: [severity=info]}]\n"
    "receivers: [{name: hook, webhook_configs: [{url: 'http://mock.test/" RIG_SECRET "'}]}]\n";

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t n)
{
    str script = str_from(bytes, n);
    struct rig r;
    rig_init(&r, script);
    r.responses = S("200\n---\n500\n---\n200");
    uint8_t flags = script_take_byte(&script);
    struct am_options opt = rig_am_options(&r);
    opt.web_user_header = S("X-User");
    opt.web_enable_receiver_tests = true;
    opt.web_route_prefix = flags & WITH_PREFIX ? S("/am") : S("");
    opt.has_history_in_memory = flags & WITH_HISTORY;
    opt.features.classic_mode = flags & WITH_CLASSIC_MATCHERS;
    if (flags & WITH_LIMITS) {
        opt.web_timeout = DUR_MS(1);
        opt.silences_max = opt.alerts_per_name_limit = 1;
    }
    struct am *am = rig_am_start(&r, &opt, str_c(CONFIG));
    for (size_t i = 0; i < REQUESTS_MAX && script.n; i++) {
        rig_request(&r, &script);
        sim_run(r.world, DUR_MS(500));
    }
    rig_am_stop(&r, am);
    rig_done(&r);
    return 0;
}
