// SPDX-License-Identifier: Apache-2.0
// A script of requests to a whole vmalert, with the checks of rig.h. The bits of the first byte
// choose its flags. If a password is set, the alerts and rules are never served without it.
#include "tests/fuzz/rig.h"
#include "vmalert/app.h"

#define REQUESTS_MAX 12
#define LOGIN        "dTpw" // "u:p" in base64

enum { WITH_PREFIX = 1, WITH_PASSWORD = 2, WITH_KEYS = 4 };

static const char RULES[] = "groups:\n"
                            "- name: g\n"
                            "  interval: 1s\n"
                            "  rules:\n"
                            "  - {alert: Hot, expr: temp > 5, annotations: {v: '{{ $value }}'}}\n";

#define VECTOR                                                                                     \
    "200\n\n{\"status\":\"success\",\"data\":{\"resultType\":\"vector\",\"result\":"               \
    "[{\"metric\":{\"room\":\"attic\"},\"value\":[1767571200,\"77\"]}]}}\n---\n"

static struct vmalert *start(struct rig *r, uint8_t with)
{
    static char datasource[] = "-datasource.url=http://u:" RIG_SECRET "@mock.test";
    char *argv[] = {"vmalert",
                    "-rule=/rules.yml",
                    datasource,
                    "-notifier.blackhole",
                    with & WITH_PREFIX ? "-http.pathPrefix=/vm" : "-http.pathPrefix=",
                    with & WITH_PASSWORD ? "-httpAuth.username=u" : "-httpAuth.username=",
                    with & WITH_PASSWORD ? "-httpAuth.password=p" : "-httpAuth.password=",
                    "-metricsAuthKey=k",
                    "-reloadAuthKey=k"};
    struct err err = ERR_INIT;
    struct vmalert_options *opt = arena_new(&r->mem, struct vmalert_options);
    struct flags *flags = arena_new(&r->mem, struct flags);
    *flags = vmalert_flags(opt, &r->mem);
    sim_disk_put(r->node, "/rules.yml", str_c(RULES));
    struct vmalert *v = NULL;
    int argc = (int)ARRAY_LEN(argv) - (with & WITH_KEYS ? 0 : 2);
    if (flags_parse(flags, argc, argv, &r->mem, NULL, &err)) {
        opt->hostname = S("vm");
        opt->mem = &r->mem;
        opt->flags = flags;
        v = vmalert_new(r->env, opt, &err);
    }
    if (!v)
        panic("%.*s", STR(err_str(&err)));
    return v;
}

static bool needs_password(str request)
{
    str method, target, path;
    str_cut(request, '\n', &request, &(str){0});
    str_cut(request, ' ', &method, &target);
    str_cut(target, '?', &path, &(str){0});
    return !str_eq(method, S("OPTIONS")) && script_contains(path, S("/api/v1/")) &&
           !script_contains(path, S("%")) && !str_ends(path, S("/favicon.ico"));
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t n)
{
    str script = str_from(bytes, n);
    struct rig r;
    rig_init(&r, script);
    r.responses = S(VECTOR VECTOR VECTOR VECTOR);
    uint8_t flags = script_take_byte(&script);
    bool is_stranger = (flags & WITH_PASSWORD) && !script_contains(script, S(LOGIN)) &&
                       !script_contains(script, S("`"));
    struct vmalert *v = start(&r, flags);
    sim_run(r.world, DUR_SECONDS(1));
    for (size_t i = 0; i < REQUESTS_MAX && script.n; i++) {
        bool is_forbidden = is_stranger && needs_password(script);
        int status = rig_request(&r, &script);
        assert(!is_forbidden || status >= 400);
    }
    bool is_stopped = false;
    vmalert_stop(v, rig_set, &is_stopped);
    rig_wait(&r, &is_stopped);
    vmalert_free(v);
    rig_done(&r);
    return 0;
}
