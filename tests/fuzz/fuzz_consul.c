// SPDX-License-Identifier: Apache-2.0
// A script of responses to Consul discovery, with the checks of rig.h: the agent, the services, and
// then their nodes. Every target has an address.
#include "base/service/discovery/sd_consul_internal.h"
#include "tests/fuzz/rig.h"

#define ROUNDS_MAX 8

static void on_round(void *owner)
{
    defer(sd_targets_done) struct sd_targets targets = {0};
    CONSUL_SD.targets(*(struct sd **)owner, 0, &targets);
    for (size_t i = 0; i < targets.count; i++)
        assert(label_list_get(&targets.items[i], S("__address__")).n > 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t n)
{
    struct rig r;
    rig_init(&r, str_from(bytes, n));
    r.responses = str_from(bytes, n);
    struct consul_sd_conf conf = {
        .server = S("mock.test"), .token = S(RIG_SECRET), .has_token = true};
    if (script_take_byte(&r.responses) & 1) {
        conf.services = (struct str_list){.items = arena_new(&r.mem, str), .count = 1};
        conf.services.items[0] = S("am");
        conf.tags = conf.services;
    }
    struct sd_hub hub;
    sd_hub_init(&hub, &(struct sd_environment){.env = r.env}, NULL);
    if (!CONSUL_SD.prepare(&conf, &hub.from, S(""), &r.mem, NULL))
        abort();
    const struct yaml_list confs = {.items = &conf, .count = 1};
    struct sd *sd = sd_start(SD_CONSUL, &hub, &confs,
                             &(struct sd_options){.interval = DUR_SECONDS(1)}, on_round, &sd);
    for (size_t i = 0; i < ROUNDS_MAX && r.responses.n; i++)
        sim_run(r.world, DUR_SECONDS(1));
    sd_stop(sd);
    rig_done(&r);
    return 0;
}
