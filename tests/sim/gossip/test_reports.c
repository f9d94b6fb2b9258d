// SPDX-License-Identifier: Apache-2.0
// Plays cases/reports.cases: what peer 0 logs and counts. The other peers run with the defaults.
#define BANNED_ALLOW_IMPURE // calls.h reads files
#include "tests/sim/gossip/lab.h"
#include "tests/unit/base/calls.h"

struct rig {
    struct lab *lab;
    struct log_sink sink;
    struct buf *out;
};

static struct lab *lab_of(const struct call *c)
{
    struct rig *r = c->state;
    r->out = c->out;
    return r->lab;
}

static str *words_of(str text, struct arena *mem, size_t *ret_count)
{
    str *words = arena_array(mem, str, text.n + 1);
    for (*ret_count = 0; text.n; ++*ret_count)
        str_cut(text, ' ', &words[*ret_count], &text);
    return words;
}

// Replaces peer 0: listen address | advertised address | peers | interfaces, "search" or "tls".
static void call_new(const struct call *c)
{
    struct rig *r = c->state;
    struct node *n = &lab_of(c)->nodes[0];
    struct env *env = sim_node_env(n->machine);
    struct cluster_interface interfaces[8] = {0};
    struct cluster_options o = cluster_options_default();
    o.peer_name = S("0");
    o.settle_timeout = o.reconnect_timeout = DUR_SECONDS(15);
    o.bind_addr = c->args[0];
    o.advertise_addr = c->args[1];
    o.peers = words_of(c->args[2], c->mem, &o.peer_count);
    o.searches = &c->args[3];
    o.search_count = str_eq(c->args[3], S("search"));
    const struct tlsconf side = {.cert.text = S("ca: 10.0.0.1"), .key.text = S("key")};
    struct cluster_tls tls = {side, side};
    tls.server.is_server = true;
    o.tls = str_eq(c->args[3], S("tls")) ? &tls : NULL;
    o.interfaces = interfaces;
    const str *words = words_of(c->args[3], c->mem, &o.interface_count);
    for (size_t i = 0; i < o.interface_count; i++) {
        str ip, bits, mark;
        str_cut(words[i], ',', &ip, &mark);
        str_cut(ip, '/', &ip, &bits);
        interfaces[i] = (struct cluster_interface){.prefix_bits = (uint8_t)call_number(bits),
                                                   .is_up = !str_eq(mark, S("down")),
                                                   .has_default_route = str_eq(mark, S("default"))};
        addr_parse_ip(ip, &interfaces[i].addr);
    }
    node_free(n);
    r->sink.level = LOG_INFO;
    env->log = log_root(&r->sink);
    n->cluster = cluster_new(env, &o, c->err);
    if (!n->cluster)
        return;
    struct addr self = cluster_self_addr(n->cluster);
    buf_put(c->out, S("advertises "));
    buf_put_addr(c->out, &self);
}

static void call_debug(const struct call *c)
{
    ((struct rig *)c->state)->sink.level = LOG_DEBUG;
}

static void call_join(const struct call *c)
{
    cluster_join(lab_of(c)->nodes[0].cluster);
}

static void call_settle(const struct call *c)
{
    cluster_settle(lab_of(c)->nodes[0].cluster, str_eq(c->args[0], S("with state")));
}

static void call_found(const struct call *c)
{
    size_t count;
    const str *peers = words_of(c->args[0], c->mem, &count);
    cluster_found_peers(lab_of(c)->nodes[0].cluster, 0, peers, count);
}

static void call_start(const struct call *c) // machine | peer name
{
    node_start(&lab_of(c)->nodes[call_number(c->args[0])], c->args[1].p);
}

static void call_leave(const struct call *c)
{
    struct node *n = &lab_of(c)->nodes[call_number(c->args[0])];
    cluster_leave(n->cluster, DUR_SECONDS(5), node_on_left, n);
}

static void call_dns(const struct call *c)
{
    sim_dns_set_ips(lab_of(c)->world, c->args[0].p, c->args[1].p);
}

static void call_wait(const struct call *c) // seconds, and a little more for the responses
{
    sim_run(lab_of(c)->world, DUR_SECONDS(call_number(c->args[0])) + DUR_MS(20));
}

static void call_status(const struct call *c)
{
    struct cluster *cluster = lab_of(c)->nodes[0].cluster;
    size_t count;
    const struct cluster_absent *absent = cluster_absent_peers(cluster, c->mem, &count);
    const struct cluster_stats *s = cluster_stats(cluster);
    buf_put(c->out, cluster_is_ready(cluster)       ? S("ready")
                    : cluster_awaits_state(cluster) ? S("awaits a state")
                                                    : S("not ready"));
    for (size_t i = 0; i < s->peer_count; i++)
        buf_printf(c->out, ", member %.*s", STR(s->peers[i].name));
    for (size_t i = 0; i < count; i++)
        buf_printf(c->out, ", absent %.*s", STR(absent[i].peer));
    buf_printf(c->out, "\n%d failed peers; reconnections: %d, %d failed; refreshes: %d, %d failed",
               (int)s->failed_peers, (int)s->reconnections, (int)s->reconnections_failed,
               (int)s->refresh_join, (int)s->refresh_join_failed);
}

static const struct callee CALLEES[] = {
    {"new", call_new},
    {"debug", call_debug},
    {"join", call_join},
    {"settle", call_settle},
    {"found", call_found},
    {"start", call_start},
    {"leave", call_leave},
    {"dns", call_dns},
    {"wait", call_wait},
    {"status", call_status},
    {0},
};

static void a_peer_reports_its_addresses_and_its_progress(UNUSED void **state)
{
    struct rig r = {.lab = lab_new(&(struct sim_options){.seed = 1}, 4),
                    .sink = call_log_sink(&r.out)};
    calls_check("tests/sim/gossip/cases/reports.cases", CALLEES, &r);
    lab_free(r.lab);
}

int test_reports(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_peer_reports_its_addresses_and_its_progress),
    };
    return run_group("reports", tests);
}
