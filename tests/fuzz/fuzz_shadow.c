// SPDX-License-Identifier: Apache-2.0
// A shadow, with the checks of rig.h. The script's first part is a request to it, such as one with
// the source's events. It is sent after the polls, to which the other parts respond: silences,
// alerts, status and metrics in turn.
#include "tests/fuzz/rig_am.h"

#define POLLS_MAX 16

static const char CONFIG[] =
    "route:\n"
    "  receiver: hook\n"
    "  group_by: [alertname]\n"
    "  group_wait: 0s\n"
    "  group_interval: 1s\n"
    "inhibit_rules: [{source_matchers: [alertname=Down], target_matchers: [alertname=Slow]}]\n"
    "receivers: [{name: hook, webhook_configs: [{url: 'http://mock.test/" RIG_SECRET "'}]}]\n";

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t n)
{
    str script = str_from(bytes, n), source = S("http://user:" RIG_SECRET "@source.test");
    struct rig r;
    rig_init(&r, script);
    str request = script_take_part(&script);
    r.responses = script;
    struct am_options opt = rig_am_options(&r);
    opt.shadow_of = (struct flag_strs){.items = &source, .count = 1};
    opt.shadow_poll_interval = DUR_SECONDS(1);
    struct am *am = rig_am_start(&r, &opt, str_c(CONFIG));
    sim_run(r.world, POLLS_MAX * opt.shadow_poll_interval);
    rig_request(&r, &request);
    str readers = S("GET /api/v2/shadow\n---\nGET /api/v2/alerts\n---\nGET /api/v2/silences");
    while (readers.n) {
        if (rig_request(&r, &readers) != 200)
            panic("the shadow does not show what it has read");
    }
    rig_am_stop(&r, am);
    rig_done(&r);
    return 0;
}
