// SPDX-License-Identifier: Apache-2.0
// Reloads the configuration when its files, or its template files, have changed.
//
// It compares contents, because a ConfigMap is updated by swapping a link, and many tools keep a
// file's time. A worker thread reads the files, so a hanging disk delays no notification.
#include "alertmanager/wiring/am.h"
#include "base/env/work.h"

// A change must stay as it is for this long. A file that is half written may still be valid.
#define SETTLE_TIME DUR_SECONDS(1)
// A failed reload is repeated after this long, because its cause may be in a file that the active
// configuration does not name.
#define RETRY_TIME DUR_MINUTES(1)

struct am_watch {
    struct am *am;      // NULL once it is stopped
    struct timer timer; // not set while the job runs
    uint64_t previous;  // the digest at the check before
    uint64_t failed;    // the digest at the last reload that failed
    mono_ns retry_at;

    // The job. Its texts are copies, because a reload may free the configuration meanwhile.
    struct env *env;
    struct arena mem;
    str path;
    struct str_list includes, templates;
    uint64_t digest;
};

static void watch_free(struct am_watch *w)
{
    arena_done(&w->mem);
    mem_free(w);
}

static struct str_list copy_list(struct str_list list, struct arena *mem)
{
    struct str_list copy = {arena_array(mem, str, list.count), list.count};
    for (size_t i = 0; i < list.count; i++)
        copy.items[i] = arena_str(mem, list.items[i]);
    return copy;
}

static void read_files(void *job)
{
    struct am_watch *w = job;
    w->digest = config_files_digest_now(w->env, w->path, w->includes, w->templates);
}

static bool needs_reload(const struct am_watch *w)
{
    const struct am_runtime *active = w->am->runtime;
    if (w->am->reload.state == AM_RELOAD_FAILED)
        return w->digest != w->failed || env_mono(w->env) >= w->retry_at;
    return w->digest != config_sources_digest(&active->config->sources) + active->templates.digest;
}

static void on_files_read(void *job)
{
    struct am_watch *w = job;
    if (!w->am) {
        watch_free(w);
        return;
    }
    bool is_due = needs_reload(w), is_settled = w->digest == w->previous;
    w->previous = w->digest;
    if (is_due && is_settled && !am_reload(w->am, NULL)) {
        w->failed = w->digest;
        w->retry_at = env_mono(w->env) + RETRY_TIME;
    }
    env_timer_after(w->env, &w->timer,
                    is_due && !is_settled ? SETTLE_TIME : w->am->opt.config_reload_interval);
}

static void on_timer(void *owner)
{
    struct am_watch *w = owner;
    const struct config *c = w->am->runtime->config;
    arena_clear(&w->mem);
    w->path = arena_str(&w->mem, c->path);
    w->includes = copy_list(c->sources.patterns, &w->mem);
    w->templates = copy_list(c->templates, &w->mem);
    env_work(w->env, WORK_DISK, read_files, on_files_read, w);
}

void am_watch_start(struct am *am)
{
    if (am->opt.config_reload_interval == 0)
        return;
    struct am_watch *w = am->reload.watch = mem_new(struct am_watch);
    w->am = am;
    w->env = am->env;
    timer_init(&w->timer, on_timer, w);
    env_timer_after(w->env, &w->timer, am->opt.config_reload_interval);
}

void am_watch_stop(struct am *am)
{
    struct am_watch *w = take(&am->reload.watch);
    if (!w)
        return;
    w->am = NULL;
    if (!timer_is_set(&w->timer))
        return; // on_files_read frees it
    env_timer_cancel(w->env, &w->timer);
    watch_free(w);
}
