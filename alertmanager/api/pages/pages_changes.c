// SPDX-License-Identifier: Apache-2.0
// GET /api/v2/pages/changes?since=<revision>: answered as soon as the revision is another one.
//
// A plain request that takes its time, and no stream of events: proxies that collect an answer
// before they pass it on do no harm, and each round shows whether the login still holds.
#include "alertmanager/api/pages/pages.h"
#include "alertmanager/troubles.h"
#include "base/core/alloc.h"
#include "base/text/assets.h"

#define WAIT_MAX   DUR_SECONDS(20) // below what proxies usually allow
#define LOOK_EVERY DUR_MS(500)

extern const struct asset ALERTMANAGER_UI[];

struct watcher {
    struct web_request *r;
    struct pages *pages;
    uint64_t since;
    mono_ns until;
    struct waiter waiter; // for the census
    struct timer timer;
};

static void watcher_free(void *owner)
{
    struct watcher *w = owner;
    w->pages->watcher_count--;
    list_remove(&w->waiter.node);
    env_timer_cancel(w->pages->am->env, &w->timer);
    mem_free(w);
}

static size_t count_members(struct am *am)
{
    return am->cluster ? cluster_member_count(am->cluster) : 0;
}

// Of 52 bits: a number that scripts read without loss.
static uint64_t revision_now(const struct pages *p)
{
    struct am *am = p->am;
    const struct nflog_stats *told = nflog_stats(am->nflog);
    uint64_t hash = hash_mix(p->census.figures.details, told->written + told->store.merged);
    hash = hash_mix(hash, (uint64_t)am->reloaded_at + am->is_reload_ok);
    return hash_mix(hash, count_members(am)) >> 12;
}

static void answer(struct web_request *r, uint64_t revision)
{
    struct json_writer w = pages_answer_begin(r);
    pages_put_count(&w, "revision", revision);
    pages_put_count(&w, "members", count_members(r->am));
    pages_put_count(&w, "troubles", troubles_now(r->am, r->x->mem).count);
    pages_put_hash(&w, "edition", xxh64(asset_find(ALERTMANAGER_UI, S("index.html"))->raw));
    pages_answer_end(r, &w);
}

static void on_counted(void *owner)
{
    struct watcher *w = owner;
    struct am *am = w->pages->am;
    uint64_t revision = revision_now(w->pages);
    if (am->is_stopping) {
        web_abandon(w->r);
    } else if (revision == w->since && env_mono(am->env) + LOOK_EVERY < w->until) {
        env_timer_after(am->env, &w->timer, LOOK_EVERY);
    } else {
        answer(w->r, revision);
        watcher_free(w);
    }
}

static void look(void *owner)
{
    struct watcher *w = owner;
    census_wait(&w->pages->census, &w->waiter);
}

void pages_get_changes(struct web_request *r, str id)
{
    (void)id;
    struct url_params params;
    struct watcher *w = mem_new(struct watcher);
    dur_ns timeout = r->am->opt.web_timeout;
    *w = (struct watcher){
        .r = r, .pages = r->am->api->pages, .waiter = {.on_done = on_counted, .owner = w}};
    r->handler = NULL; // how long it takes says nothing about how fast this server is
    url_params_parse(r->x->query, r->x->mem, &params);
    bool has_room = w->pages->watcher_count++ < PAGES_WATCHERS_MAX;
    if (has_room && str_to_u64(url_param_first(&params, S("since"), NULL), &w->since))
        w->until = r->started_at + (timeout > 0 ? MIN(timeout / 2, WAIT_MAX) : WAIT_MAX);
    timer_init(&w->timer, look, w);
    web_on_cancel(r, watcher_free, w);
    look(w);
}
