// SPDX-License-Identifier: Apache-2.0
// Reloads the configuration when its files, or its template files, have changed.
//
// It compares contents, because a ConfigMap is updated by swapping a link, and many tools keep a
// file's time.
#include "alertmanager/wiring/am.h"
#include "base/env/files.h"

// A change must stay as it is for this long. A file that is half written may still be valid.
#define SETTLE_TIME DUR_SECONDS(1)
// A failed reload is repeated after this long, because its cause may be in a file that the active
// configuration does not name.
#define RETRY_TIME DUR_MINUTES(1)

struct am_watch { // waits for one of `timer`, `task` and `reload`
    struct am *am;
    struct timer timer;
    struct file_task *task;
    struct waiter reload;
    uint64_t digest;
    uint64_t previous; // the digest at the check before
    uint64_t failed;   // the digest at the last reload that failed
    mono_ns retry_at;
};

static void read_files(void *job)
{
    struct am_watch *w = job;
    struct config *c = config_ref(w->am->runtime->config); // a reload may replace it meanwhile
    w->digest = config_files_digest_now(w->am->env, c->path, c->sources.patterns, c->templates);
    config_unref(c);
}

static bool needs_reload(const struct am_watch *w)
{
    const struct am_runtime *active = w->am->runtime;
    if (w->am->reload.state == AM_RELOAD_FAILED)
        return w->digest != w->failed || env_mono(w->am->env) >= w->retry_at;
    return w->digest != config_sources_digest(&active->config->sources) + active->templates.digest;
}

static void on_reloaded(void *owner)
{
    struct am_watch *w = owner;
    if (w->am->reload.state == AM_RELOAD_FAILED) {
        w->failed = w->digest;
        w->retry_at = env_mono(w->am->env) + RETRY_TIME;
    }
    env_timer_after(w->am->env, &w->timer, w->am->opt.config_reload_interval);
}

static void on_files_read(void *job)
{
    struct am_watch *w = job;
    bool is_due = needs_reload(w), is_settled = w->digest == w->previous;
    w->task = NULL;
    w->previous = w->digest;
    if (is_due && is_settled)
        am_reload(w->am, &w->reload);
    else
        env_timer_after(w->am->env, &w->timer,
                        is_due ? SETTLE_TIME : w->am->opt.config_reload_interval);
}

static void on_timer(void *owner)
{
    struct am_watch *w = owner;
    env_file_task_start(w->am->env, (struct task){read_files, w}, on_files_read, &w->task);
}

void am_watch_start(struct am *am)
{
    if (am->opt.config_reload_interval == 0)
        return;
    struct am_watch *w = am->reload.watch = mem_new(struct am_watch);
    w->am = am;
    w->reload = (struct waiter){.on_done = on_reloaded, .owner = w};
    timer_init(&w->timer, on_timer, w);
    env_timer_after(am->env, &w->timer, am->opt.config_reload_interval);
}

void am_watch_stop(struct am *am)
{
    struct am_watch *w = take(&am->reload.watch);
    if (!w)
        return;
    env_timer_cancel(am->env, &w->timer);
    env_file_task_cancel(am->env, w->task);
    list_remove(&w->reload.node);
    mem_free(w);
}
