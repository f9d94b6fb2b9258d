// SPDX-License-Identifier: Apache-2.0
// What a whole vmalert says and sends. Each case in expected/ is a script of steps, separated by
// " ; ", and its result is all that the script has watched or requested.
//
//   put PATH TEXT, rm PATH     change a file; ⏎ is a newline
//   group KEYS, rule KEYS      write /rules.yml with these keys in its group or its rule (RULES)
//   disk full|broken|hangs|ok
//   start FLAGS                run vmalert with DEFAULT_FLAGS, and by default the notifier am
//   replay FLAGS, member FLAGS the same, with REPLAY_FLAGS or MEMBER_FLAGS
//   compare ARGUMENTS          run that command of vmalert-tool
//   lint ARGUMENTS             likewise, with live checks; it is interrupted after LINT_TIME
//   reload, stop, kill, wait DURATION
//   on NUMBER                  continue on the machine vm0, vm1 or vm2
//   dns NAME ADDRESSES
//   SERVICE STATUS BODY [-H HEADER]
//                              set how a service responds; BODY may name one of BODIES
//   SERVICE hangs
//   watch WORDS                from now on, show the requests to these services, their `headers`
//                              and `bodies`, and the log lines of these levels or with these words
//   metrics WORDS              show the metrics with one of these words
//   METHOD TARGET [-H HEADER] [| KEYS]
//                              show the response, or these members of its JSON. $G, $R and $A are
//                              the parameters with the IDs of the first group, rule and alert.
#define BANNED_ALLOW_IMPURE // recorded.h reads files
#include "base/text/json/json_reader.h"
#include "tests/sim/vmalert_states/scene.h"
#include "tests/unit/rules/expected.h"
#include "vmalert/app.h"
#include "vmalert/load/rule_urls.h"
#include "vmalert/tool/compare.h"
#include "vmalert/tool/lint_run.h"

#define DIRECTORY "tests/sim/vmalert_states/expected/"
#define MACHINES  3
#define LINT_TIME DUR_SECONDS(5)
#define STEP_TIME DUR_MS(100) // enough for the requests that a step causes

#define RULES                                                                                      \
    "groups: [{name: g, interval: 10s, rules: [{alert: Hot, expr: temp > 5, %.*s}], %.*s}]"
#define DEFAULT_FLAGS                                                                              \
    "-rule=/*.yml -datasource.url=http://ds -rule.evalDelay=0s -group.maxStartDelay=1ns"
#define REPLAY_FLAGS                                                                               \
    "-remoteWrite.url=http://rw -replay.timeFrom=2026-01-04T23:00:00Z "                            \
    "-replay.timeTo=2026-01-05T00:00:00Z"
#define MEMBER_FLAGS                                                                               \
    "-cluster.membersCount=2 -cluster.peer=http://vm0:8880,http://vm1:8880 -cluster.memberNum=%td"

#define RESULT(more, type, series)                                                                 \
    "{\"status\":\"success\"," more "\"data\":{\"resultType\":\"" type "\",\"result\":[" series    \
    "]}}"
#define ROOM(name) "{\"metric\":{\"room\":\"" name "\"},\"value\":[1767571200,\"7\"]}"
#define LISTED(start, end)                                                                         \
    "[{\"labels\":{\"alertgroup\":\"g\",\"alertname\":\"Hot\",\"room\":\"attic\"},"                \
    "\"startsAt\":\"" start "\",\"endsAt\":\"" end "\"}]"

static const char *const BODIES[][2] = {
    {"hot", RESULT("", "vector", ROOM("attic"))},
    {"two", RESULT("", "vector", ROOM("attic") "," ROOM("hall"))},
    {"cold", RESULT("", "vector", "")},
    {"unmatched", RESULT("\"stats\":{\"seriesFetched\":\"0\"},", "vector", "")},
    {"partial", RESULT("\"isPartial\":true,", "vector", "")},
    {"noted", RESULT("\"warnings\":[\"PromQL warning: w\"],\"infos\":[\"i\"],", "vector", "")},
    {"listed", LISTED("2026-01-04T23:00:00Z", "2026-01-05T00:00:40Z")},
    {"refreshed", LISTED("2026-01-04T23:00:00Z", "2026-01-05T01:00:00Z")},
    {"expired", LISTED("2026-01-04T23:00:00Z", "2026-01-04T23:30:00Z")},
    {"range",
     RESULT("", "matrix", "{\"metric\":{\"room\":\"attic\"},\"values\":[[1767571200,\"7\"]]}")},
};

static const char *const SERVICE_NAMES[] = {"ds", "ds2", "am", "am2", "rw", "web"};

struct mock {
    struct dialogue *d;
    str name;
    struct sim_http_answer answer;
};

struct machine {
    struct sim_node *node;
    struct vmalert *app;
    bool has_ended;
};

struct dialogue {
    struct sim_world *world;
    struct arena *mem;
    struct buf *out;
    struct machine machines[MACHINES], *at;
    struct mock mocks[ARRAY_LEN(SERVICE_NAMES)];
    struct env *client;
    struct log_sink sink;
    const char *watched;
    bool is_awake; // a tool has what it waits for
};

struct request {
    struct dialogue *d;
    const char *picked; // words of metrics, or JSON keys
    bool is_scrape;
};

// ---- what is shown -----------------------------------------------------------------------------

#define SHOW(d, ...) expected_put((d)->out, arena_printf((d)->mem, __VA_ARGS__))

static struct http_header take_header(str *text)
{
    struct http_header header = {.name = expected_split(text, S(" -H "))};
    header.value = expected_split(&header.name, S(": "));
    return header;
}

static bool is_watched(const struct dialogue *d, str name)
{
    return str_is_one_of(name, d->watched);
}

static void show_headers(struct dialogue *d, const struct http_header *headers, size_t count)
{
    for (size_t i = 0; i < count && is_watched(d, S("headers")); i++) {
        if (!str_is_one_of(headers[i].name, "Date Host User-Agent Content-Length"))
            SHOW(d, "  %.*s: %.*s", STR(headers[i].name), STR(headers[i].value));
    }
}

static void on_log_line(void *owner, UNUSED enum log_level level, str line)
{
    struct dialogue *d = owner;
    str level_name, place;
    str_cut(line, '\t', &level_name, &line);
    str_cut(line, '\t', &place, &line);
    bool is_shown = is_watched(d, level_name);
    for (str rest = str_trim(line); rest.n;)
        is_shown |= is_watched(d, script_take_word(&rest));
    if (is_shown)
        SHOW(d, "%.*s: %.*s", STR(level_name), STR(line));
}

static time_ns log_now(UNUSED void *owner)
{
    return 0;
}

static void pick_members(struct json_reader *reader, const char *keys, struct buf *out)
{
    str key;
    if (json_peek(reader) == '[') {
        for (json_read_array(reader); json_read_item(reader);)
            pick_members(reader, keys, out);
    } else if (json_peek(reader) == '{') {
        for (json_read_object(reader); json_read_member(reader, &key);) {
            if (str_is_one_of(key, keys))
                expected_put_field(out, arena_c(out->mem, key), json_read_raw(reader));
            else
                pick_members(reader, keys, out);
        }
    } else {
        json_read_raw(reader);
    }
}

static str pick(struct dialogue *d, str text, const char *keys)
{
    struct buf picked = {.mem = d->mem};
    struct json_reader reader = json_reader_of(text, d->mem);
    pick_members(&reader, keys, &picked);
    return str_trim(buf_str(&picked));
}

static void serve(void *owner, const struct http_exchange *x, struct sim_http_answer *answer)
{
    const struct mock *m = owner;
    *answer = m->answer;
    if (!is_watched(m->d, m->name))
        return;
    SHOW(m->d, "%llds %.*s: %.*s %.*s %.*s", (long long)(sim_now(m->d->world) / DUR_SECONDS(1)),
         STR(m->name), STR(x->method), STR(x->target),
         STR(is_watched(m->d, S("bodies")) ? x->body
                                           : pick(m->d, x->body, "startsAt endsAt remembered")));
    show_headers(m->d, x->headers, x->header_count);
}

static void show_metrics(const struct request *r, str text)
{
    for (str line; str_cut(text, '\n', &line, &text);) {
        for (str words = str_c(r->picked); words.n;) {
            if (str_contains(line, script_take_word(&words)))
                expected_put(r->d->out, line);
        }
    }
}

static void on_response(void *owner, const struct http_response *response, const struct err *err)
{
    const struct request *r = owner;
    struct dialogue *d = r->d;
    if (!response) {
        expected_put(d->out, err_str(err));
    } else if (r->is_scrape) {
        show_metrics(r, response->body);
    } else {
        SHOW(d, "%d %.*s", response->status,
             STR(*r->picked ? pick(d, response->body, r->picked) : response->body));
        show_headers(d, response->headers, response->header_count);
    }
}

// ---- requests ----------------------------------------------------------------------------------

static void put_id(struct buf *url, char kind, const struct group *g)
{
    if (kind == 'G') {
        buf_printf(url, "group_id=%llu", (unsigned long long)g->conf->id);
    } else if (kind == 'R') {
        buf_printf(url, "rule_id=%llu", (unsigned long long)g->conf->rules->id);
    } else {
        map_each (const struct rule_alert, a, &g->rules->alerting->alerts)
            buf_printf(url, "alert_id=%llu", (unsigned long long)a->id);
    }
}

static void send_request(struct dialogue *d, str method, str target, str picked)
{
    static const struct httpconf PLAIN;
    struct http_header header = take_header(&target);
    struct request *r = arena_new(d->mem, struct request);
    *r = (struct request){d, arena_c(d->mem, picked), str_eq(target, S("/metrics")) && picked.n};
    struct buf url = {.mem = d->mem};
    buf_printf(&url, "http://%s:8880", sim_node_name(d->at->node));
    for (size_t i = 0; i < target.n; i++) {
        if (target.p[i] == '$')
            put_id(&url, target.p[++i], d->at->app->groups[0]);
        else
            buf_put_c(&url, target.p[i]);
    }
    env_http(d->client,
             &(struct http_request){.method = method,
                                    .url = buf_str(&url),
                                    .headers = &header,
                                    .header_count = header.name.n > 0,
                                    .conf = &PLAIN},
             on_response, r);
}

// ---- the program -------------------------------------------------------------------------------

static void ignore(UNUSED void *owner)
{
}

static void on_stopped(void *machine)
{
    ((struct machine *)machine)->has_ended = true;
}

static void print(void *owner, str text)
{
    struct dialogue *d = owner;
    if (is_watched(d, S("output")))
        expected_put(d->out, text);
}

static void on_replayed(void *owner, const struct err *err)
{
    struct dialogue *d = owner;
    expected_put(d->out, err_str(err));
    d->at->has_ended = true;
}

static struct vmalert_options *parse_flags(struct dialogue *d, str given, struct err *err)
{
    struct vmalert_options *opt = arena_new(d->mem, struct vmalert_options);
    struct flags *flags = arena_new(d->mem, struct flags);
    *opt = (struct vmalert_options){
        .evaluates_rules = true, .hostname = S("vm"), .cpus = 1, .mem = d->mem, .flags = flags};
    *flags = vmalert_flags(opt, d->mem);
    bool has_notifier = str_contains(given, S("-notifier."));
    str line = arena_printf(d->mem, DEFAULT_FLAGS " %s%.*s",
                            has_notifier ? "" : "-notifier.url=http://am ", STR(given));
    struct script_args args = script_split_args(d->mem, S("vmalert"), line);
    return flags_parse(flags, args.count, args.items, d->mem, NULL, err) ? opt : NULL;
}

static void start(struct dialogue *d, str flags)
{
    struct err err = ERR_INIT;
    struct env *env = sim_node_env(d->at->node);
    env->log = log_root(&d->sink);
    struct vmalert_options *opt = parse_flags(d, flags, &err);
    if (opt && vmalert_read_datasources(env, opt, &err)) {
        struct rule_urls *urls = rule_urls_new(env, &opt->rule, ignore, NULL);
        sim_run(d->world, urls ? STEP_TIME : 0);
        opt->rule_urls = urls;
        if (opt->dry_run)
            vmalert_check(env, opt, &err);
        else if (opt->replay_from.n == 0)
            d->at->app = vmalert_new(env, opt, &err);
        else if ((d->at->app = vmalert_new_for_replay(env, opt, &err)))
            vmalert_replay(d->at->app, print, on_replayed, d, &err);
        opt->rule_urls = NULL;
        rule_urls_free(urls);
    }
    if (err.code != ERR_NONE)
        SHOW(d, "fatal: %.*s", STR(err_str(&err)));
}

// Without a crash, sim_node_restart checks that the program has left nothing open.
static void end_process(struct machine *m)
{
    if (!m->has_ended)
        sim_node_crash(m->node);
    vmalert_free(take(&m->app));
    sim_node_restart(m->node);
    m->has_ended = false;
}

// ---- vmalert-tool ------------------------------------------------------------------------------

static void wake(struct env *env)
{
    ((struct dialogue *)env->log.sink->owner)->is_awake = true;
}

static void wait_for_wake(struct env *env)
{
    struct dialogue *d = env->log.sink->owner;
    for (d->is_awake = false; !d->is_awake;)
        sim_run(d->world, STEP_TIME);
}

static void compare(struct dialogue *d, struct env *env, int argc, char **argv)
{
    struct err err = ERR_INIT;
    struct buf out = {.mem = d->mem};
    enum compare_result status =
        compare_run(&(struct compare_loop){env, wait_for_wake, wake}, argc, argv, &out, &err);
    SHOW(d, "%.*sstatus %d %.*s", STR(buf_str(&out)), status, STR(err_str(&err)));
}

static void on_progress(void *owner, double share)
{
    struct dialogue *d = owner;
    SHOW(d, "%.0f %%", 100 * share);
}

static void on_linted(void *owner)
{
    struct dialogue *d = owner;
    SHOW(d, "done");
}

static void lint(struct dialogue *d, struct env *env, int argc, char **argv)
{
    struct err err = ERR_INIT;
    struct buf out = {.mem = d->mem};
    struct lint_options opt = {.vmalert.mem = d->mem};
    assert_true(lint_options_parse(&opt, argc, argv, d->mem, &err) &&
                vmalert_read_datasources(env, &opt.vmalert, &err));
    struct vmalert *v = vmalert_new_for_lint(env, &opt.vmalert, &err);
    check_err(&err, "");
    struct lint_run *run = lint_run_new(v, &opt, NULL, &err);
    check_err(&err, "");
    lint_run_start_live(run, on_progress, on_linted, d);
    sim_run(d->world, LINT_TIME);
    bool has_errors = lint_run_finish(run, false, &out);
    SHOW(d, "%.*sstatus %d", STR(buf_str(&out)), has_errors);
    sim_run(d->world, DUR_HOURS(1)); // a finished run calls nothing back
    lint_run_free(run);
    vmalert_free(v);
}

static void run_tool(struct dialogue *d, str command, str arguments)
{
    struct script_args args = script_split_args(d->mem, S("tool"), arguments);
    struct env *env = sim_node_env(d->at->node);
    env->log = log_root(&d->sink);
    (str_eq(command, S("lint")) ? lint : compare)(d, env, args.count, args.items);
}

// ---- steps -------------------------------------------------------------------------------------

static void put_rules(struct dialogue *d, str of_rule, str of_group)
{
    sim_disk_put(d->at->node, "/rules.yml",
                 arena_printf(d->mem, RULES, STR(of_rule), STR(of_group)));
}

static void set_answer(struct mock *m, str text)
{
    struct http_header header = take_header(&text);
    int64_t status = 0;
    bool hangs = !str_to_i64(script_take_word(&text), &status);
    for (size_t i = 0; i < ARRAY_LEN(BODIES); i++)
        text = str_eq(text, str_c(BODIES[i][0])) ? str_c(BODIES[i][1]) : text;
    m->answer = (struct sim_http_answer){hangs ? SIM_HTTP_NEVER : SIM_HTTP_REPLIES,
                                         .status = (int)status, .body = text, .header = header};
}

// Runs a step that takes no time, or returns false.
static bool arrange(struct dialogue *d, str verb, str rest)
{
    struct sim_node *node = d->at->node;
    for (size_t i = 0; i < ARRAY_LEN(d->mocks); i++) {
        if (str_eq(verb, d->mocks[i].name)) {
            set_answer(&d->mocks[i], rest);
            return true;
        }
    }
    if (str_eq(verb, S("put"))) {
        const char *path = arena_c(d->mem, script_take_word(&rest));
        sim_disk_put(node, path, expected_lines(rest, d->mem));
    } else if (str_eq(verb, S("dns"))) {
        const char *name = arena_c(d->mem, script_take_word(&rest));
        sim_dns_set_ips(d->world, name, arena_c(d->mem, rest));
    } else if (str_eq(verb, S("rm"))) {
        assert_true(sim_disk_remove(node, arena_c(d->mem, rest)));
    } else if (str_eq(verb, S("rule"))) {
        put_rules(d, rest, S(""));
    } else if (str_eq(verb, S("group"))) {
        put_rules(d, S(""), rest);
    } else if (str_eq(verb, S("disk"))) {
        sim_disk_set(
            node, &(struct sim_disk_options){.bytes_max = str_eq(rest, S("full")),
                                             .read_error_percent = 100 * str_eq(rest, S("broken")),
                                             .is_hanging = str_eq(rest, S("hangs"))});
    } else if (str_eq(verb, S("on"))) {
        d->at = &d->machines[rest.p[0] - '0'];
    } else if (str_eq(verb, S("watch"))) {
        d->watched = arena_c(d->mem, rest);
    } else {
        return false;
    }
    return true;
}

static void act(struct dialogue *d, str verb, str rest)
{
    dur_ns time = STEP_TIME;
    if (str_eq(verb, S("start"))) {
        start(d, rest);
    } else if (str_eq(verb, S("replay"))) {
        start(d, arena_printf(d->mem, REPLAY_FLAGS " %.*s", STR(rest)));
    } else if (str_eq(verb, S("member"))) {
        start(d, arena_printf(d->mem, MEMBER_FLAGS " %.*s", d->at - d->machines, STR(rest)));
    } else if (str_is_one_of(verb, "compare lint")) {
        run_tool(d, verb, rest);
    } else if (str_eq(verb, S("reload"))) {
        vmalert_reload(d->at->app, true);
    } else if (str_eq(verb, S("stop"))) {
        vmalert_stop(d->at->app, on_stopped, d->at);
    } else if (str_eq(verb, S("kill"))) {
        end_process(d->at);
    } else if (str_eq(verb, S("wait"))) {
        assert_true(dur_parse_go(rest, &time, NULL));
    } else if (str_eq(verb, S("metrics"))) {
        send_request(d, S("GET"), S("/metrics"), rest);
    } else {
        assert_true(str_is_one_of(verb, "GET POST OPTIONS"));
        str keys = expected_split(&rest, S(" | "));
        send_request(d, verb, rest, keys);
    }
    sim_run(d->world, time);
    if (d->at->has_ended) {
        end_process(d->at);
        SHOW(d, "exited");
    }
}

static const char *add_host(struct dialogue *d, const char *name, size_t number)
{
    const char *ip = arena_printf(d->mem, "10.0.0.%zu", number).p;
    sim_dns_set_ips(d->world, name, ip);
    return ip;
}

static void build_world(struct dialogue *d)
{
    d->world = sim_world_new(
        &(struct sim_options){.seed = 1, .latency_min = DUR_MS(1), .latency_max = DUR_MS(1)});
    d->client = sim_node_env(sim_node_new(d->world, "client", "10.0.0.99"));
    for (size_t i = MACHINES; i-- > 0;) {
        const char *name = arena_printf(d->mem, "vm%zu", i).p;
        d->at = &d->machines[i];
        d->at->node = sim_node_new(d->world, name, add_host(d, name, 10 + i));
        put_rules(d, S(""), S(""));
    }
    for (size_t i = 0; i < ARRAY_LEN(d->mocks); i++) {
        const char *name = SERVICE_NAMES[i];
        struct mock *m = &d->mocks[i];
        *m = (struct mock){.d = d, .name = str_c(name)};
        set_answer(m, str_starts(m->name, S("ds")) ? S("200 hot") : S("200 []"));
        sim_http_service(d->world, name, add_host(d, name, 20 + i), 80, serve, m);
    }
}

static void run_script(UNUSED const void *context, str script, struct arena *mem, struct buf *out)
{
    struct dialogue d = {.mem = mem, .out = out, .watched = ""};
    d.sink = (struct log_sink){.format = LOG_VM_DEFAULT,
                               .no_timestamps = true,
                               .now = log_now,
                               .write = on_log_line,
                               .owner = &d};
    build_world(&d);
    for (str step; script.n;) {
        script_cut(script, S(" ; "), &step, &script);
        str verb = script_take_word(&step);
        if (!arrange(&d, verb, step))
            act(&d, verb, step);
    }
    d.watched = "";
    for (size_t i = 0; i < MACHINES; i++)
        end_process(&d.machines[i]);
    sim_world_free(d.world);
}

static void flags_that_stop_the_start(UNUSED void **state)
{
    recorded_check(DIRECTORY "flags.cases", run_script, NULL);
}

static void responses_of_the_server(UNUSED void **state)
{
    recorded_check(DIRECTORY "server.cases", run_script, NULL);
}

static void evaluations_and_reloads(UNUSED void **state)
{
    recorded_check(DIRECTORY "evaluation.cases", run_script, NULL);
}

static void notifiers_and_remote_write(UNUSED void **state)
{
    recorded_check(DIRECTORY "senders.cases", run_script, NULL);
}

static void members_of_a_cluster(UNUSED void **state)
{
    recorded_check(DIRECTORY "members.cases", run_script, NULL);
}

static void replays(UNUSED void **state)
{
    recorded_check(DIRECTORY "replay.cases", run_script, NULL);
}

static void tools(UNUSED void **state)
{
    recorded_check(DIRECTORY "tools.cases", run_script, NULL);
}

int test_dialogues(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(flags_that_stop_the_start),
        cmocka_unit_test(responses_of_the_server),
        cmocka_unit_test(evaluations_and_reloads),
        cmocka_unit_test(notifiers_and_remote_write),
        cmocka_unit_test(members_of_a_cluster),
        cmocka_unit_test(replays),
        cmocka_unit_test(tools),
    };
    return run_group("dialogues", tests);
}
