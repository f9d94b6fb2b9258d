// SPDX-License-Identifier: Apache-2.0
// GET /api/v2/pages/changes?since=<revision>: responds as soon as the revision has changed.
//
// This is long polling, not an event stream: it works through proxies that buffer responses, and
// each round shows whether the login is still valid.
#include "alertmanager/api/pages/pages.h"
#include "alertmanager/wiring/health.h"
#include "base/core/errors/invariant.h"
#include "base/core/memory/alloc.h"
#include "base/core/version.h"
#include "base/model/builtin_alert.h"
#include "base/text/web/assets.h"

#define WAIT_MAX        DUR_SECONDS(10) // Envoy ends a request after 15 s by default.
#define POLL_INTERVAL   DUR_MS(500)
#define BLIND_SHOWN_MAX 10

extern const struct asset ALERTMANAGER_UI[];

struct watcher {
    struct web_request *r;
    struct pages *pages;
    uint64_t since;
    mono_ns until;
    struct waiter waiter; // waits for the state digest
    struct timer timer;
};

static void watcher_free(void *owner)
{
    struct watcher *w = owner;
    tally_subtract(w->pages->watcher_count, 1);
    list_remove(&w->waiter.node);
    env_timer_cancel(w->pages->am->env, &w->timer);
    mem_free(w);
}

static uint64_t hash_peers(struct am *am)
{
    size_t count = 0;
    const struct cluster_member *all = am->cluster ? cluster_members(am->cluster, &count) : NULL;
    uint64_t hash = 0;
    for (size_t i = 0; i < count; i++)
        hash += hash_mix(xxh64(all[i].name), all[i].is_suspect);
    return hash;
}

// Returns a hash of the state that the web UI shows. It has 52 bits, so that JavaScript reads it
// exactly.
static uint64_t revision_now(const struct pages *p)
{
    struct am *am = p->am;
    const struct nflog_stats *log = nflog_stats(am->nflog);
    uint64_t hash = hash_mix(p->digest.figures.details, log->written + log->store.merged);
    hash = hash_mix(hash, p->digest.figures.acks.digest);
    hash = hash_mix(hash, (uint64_t)am->reload.succeeded_at + (am->reload.state == AM_RELOAD_OK));
    map_each (const struct receiver_failure, failure, &am->delivery.failures.items)
        hash = hash_mix(hash, failure->waiting.count);
    return hash_mix(hash, hash_peers(am)) >> 12;
}

// Writes the peers that may notify although an alert is acknowledged.
static void put_peers_without_acks(struct json_writer *w, struct am *am, struct arena *mem)
{
    struct str_list unsupported = am_peers_without(am, am->gossip.ack_channel, mem);
    json_member_strs(w, "unsupportedPeers", unsupported.items, unsupported.count);
    json_member_array(w, "unreachablePeers");
    size_t count = 0;
    const struct cluster_member *all = am->cluster ? cluster_members(am->cluster, &count) : NULL;
    for (size_t i = 0; i < count; i++) {
        if (all[i].is_suspect)
            json_put_str(w, cluster_peer_title(am->cluster, all[i].name));
    }
    const struct cluster_absent *absent =
        am->cluster ? cluster_absent_peers(am->cluster, mem, &count) : NULL;
    for (size_t i = 0; i < count; i++)
        json_put_str(w, absent[i].title);
    json_array_end(w);
}

static void put_problems(struct json_writer *w, struct am *am, struct arena *mem)
{
    struct health_problems problems = health_problems_now(am, mem);
    problems.by_kind[PROBLEM_RECEIVER] += problems.hanging_count; // as the cards and Status show it
    json_member_object(w, "problems");
    for (enum health_problem_kind kind = 0; kind < PROBLEM_KIND_COUNT; kind++) {
        if (problems.by_kind[kind] > 0)
            json_member_u64(w, health_problem_kind_str(kind).p, problems.by_kind[kind]);
    }
    json_object_end(w);
}

// The list of alerts says nothing about what vmalert cannot see, so every page shows this.
static void put_blind_datasources(struct json_writer *w, struct am *am)
{
    str name = builtin_alert_name(BUILTIN_DATASOURCE_DOWN);
    uint64_t bits = alerts_value_bits(name);
    size_t count = 0;
    const struct alert *a;
    json_member_array(w, "blindDatasources");
    for (size_t at = 0; count < BLIND_SHOWN_MAX && (a = alerts_next_with(am->alerts, bits, &at));) {
        if (!str_eq(alert_name(a), name) || !builtin_alert_matches(a->labels))
            continue;
        if (alert_is_resolved(a, env_now(am->env)))
            continue;
        json_put_str(w, labels_value(a->labels, S("instance"), NULL));
        count++;
    }
    json_array_end(w);
}

static void respond(struct web_request *r, uint64_t revision)
{
    struct json_writer w = pages_response_begin(r);
    json_member_u64(&w, "revision", revision);
    put_problems(&w, r->am, r->x->mem);
    put_blind_datasources(&w, r->am);
    put_peers_without_acks(&w, r->am, r->x->mem);
    json_member_flag(&w, "hasHistory", r->am->history != NULL);
    json_member_flag(&w, "isShadow", r->am->shadow != NULL);
    json_member_str(&w, "version", S(TOCSIN_VERSION));
    json_member_fingerprint(&w, "edition",
                            xxh64(asset_find(ALERTMANAGER_UI, S("index.html"))->raw));
    pages_response_end(r, &w);
}

static void on_counted(void *owner)
{
    struct watcher *w = owner;
    struct am *am = w->pages->am;
    uint64_t revision = revision_now(w->pages);
    if (am_is_stopping(am)) {
        web_abandon(w->r);
    } else if (revision == w->since && env_mono(am->env) + POLL_INTERVAL < w->until) {
        env_timer_after(am->env, &w->timer, POLL_INTERVAL);
    } else {
        respond(w->r, revision);
        watcher_free(w);
    }
}

static void check_revision(void *owner)
{
    struct watcher *w = owner;
    state_digest_wait(&w->pages->digest, &w->waiter);
}

void pages_get_changes(struct web_request *r, UNUSED str id)
{
    struct url_params params;
    struct watcher *w = mem_new(struct watcher);
    dur_ns timeout = r->am->opt.web_timeout;
    *w = (struct watcher){
        .r = r, .pages = r->am->api->pages, .waiter = {.on_done = on_counted, .owner = w}};
    r->handler = NULL; // long polls would distort the latency metric
    url_params_parse(r->x->query, r->x->mem, &params);
    bool has_room = w->pages->watcher_count++ < PAGES_WATCHERS_MAX;
    if (has_room && str_to_u64(url_param_first(&params, S("since"), NULL), &w->since))
        w->until = r->started_at + (timeout > 0 ? MIN(timeout / 2, WAIT_MAX) : WAIT_MAX);
    timer_init(&w->timer, check_revision, w);
    web_on_cancel(r, watcher_free, w);
    check_revision(w);
}
