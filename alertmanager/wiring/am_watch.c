// SPDX-License-Identifier: Apache-2.0
// Reloads the configuration when its files, its template files or its overlay have changed.
//
// It compares contents, because a ConfigMap is updated by swapping a link, and many tools keep a
// file's time.
#include "alertmanager/config/overlay.h"
#include "alertmanager/wiring/am.h"
#include "base/env/files.h"

// A change must stay as it is for this long. A file that is half written may still be valid.
#define SETTLE_TIME DUR_SECONDS(1)
// A failed reload is repeated after this long, because its cause may be in a file that the active
// configuration does not name.
#define RETRY_TIME DUR_MINUTES(1)

#define OVERLAY_INTERVAL DUR_SECONDS(2)

struct am_watch { // waits for one of `timer`, `task` and `reload`
    struct am *am;
    bool is_of_overlay; // it reads only the overlay; otherwise all other files
    dur_ns interval;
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
    w->digest = w->is_of_overlay ? overlay_digest_now(w->am->env, c->overlay->path)
                                 : config_files_digest_now(w->am->env, c->path, c->sources.patterns,
                                                           c->templates);
    config_unref(c);
}

static bool needs_reload(const struct am_watch *w)
{
    const struct am_runtime *active = w->am->runtime;
    if (w->is_of_overlay && w->digest != w->am->reload.overlay_digest)
        return true;
    if (w->is_of_overlay && w->digest == active->config->overlay->digest)
        return false;
    if (w->am->reload.state == AM_RELOAD_FAILED)
        return w->digest != w->failed || env_mono(w->am->env) >= w->retry_at;
    return w->is_of_overlay ||
           w->digest != config_sources_digest(&active->config->sources) + active->templates.digest;
}

static void on_reloaded(void *owner)
{
    struct am_watch *w = owner;
    if (w->am->reload.state == AM_RELOAD_FAILED) {
        w->failed = w->digest;
        w->retry_at = env_mono(w->am->env) + RETRY_TIME;
    }
    env_timer_after(w->am->env, &w->timer, w->interval);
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
        env_timer_after(w->am->env, &w->timer, is_due ? SETTLE_TIME : w->interval);
}

static void on_timer(void *owner)
{
    struct am_watch *w = owner;
    env_file_task_start(w->am->env, (struct task){read_files, w}, on_files_read, &w->task);
}

static struct am_watch *watch_new(struct am *am, dur_ns interval, bool is_of_overlay)
{
    struct am_watch *w = mem_new(struct am_watch);
    *w = (struct am_watch){.am = am, .is_of_overlay = is_of_overlay, .interval = interval};
    w->reload = (struct waiter){.on_done = on_reloaded, .owner = w};
    timer_init(&w->timer, on_timer, w);
    env_timer_after(am->env, &w->timer, interval);
    return w;
}

static void watch_free(struct am *am, struct am_watch *w)
{
    if (!w)
        return;
    env_timer_cancel(am->env, &w->timer);
    env_file_task_cancel(am->env, w->task);
    list_remove(&w->reload.node);
    mem_free(w);
}

void am_watch_start(struct am *am)
{
    if (am->opt.config_reload_interval)
        am->reload.watch = watch_new(am, am->opt.config_reload_interval, false);
    if (am->opt.config_overlay_file.n)
        am->reload.overlay_watch = watch_new(am, OVERLAY_INTERVAL, true);
}

void am_watch_stop(struct am *am)
{
    watch_free(am, take(&am->reload.watch));
    watch_free(am, take(&am->reload.overlay_watch));
}
