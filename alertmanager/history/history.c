// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/history/history.h"

#include "base/core/errors/invariant.h"
#include "base/core/memory/alloc.h"
#include "base/core/memory/budget.h"
#include "base/env/work.h"
#include "base/text/codec/pb.h"

#define WRITE_DELAY DUR_MS(100)
#define RETRY_DELAY DUR_SECONDS(10)
#define WRITE_SLOW  DUR_SECONDS(10)
#define WRITE_STUCK DUR_MINUTES(1)
#define PRUNE_EVERY DUR_SECONDS(10) // pruning also notices that the volume is filling up

#define QUEUE_BUDGET_SHARE 32
#define QUEUE_BYTES_MAX    ((uint64_t)64 << 20)
// Memory of a queued start or end of an alert, with the referenced alert.
#define EPISODE_BYTES  128
#define CHUNK_EPISODES 256
#define CHUNK_BYTES    ((size_t)512 << 10)
#define SLICE_EPISODES 1024 // how many are encoded in one event loop iteration
// The events of a batch share the writes of index pages, so a backlog is written in large ones.
#define BATCH_BYTES_MAX    ((uint64_t)2 << 20)
#define BATCH_QUEUE_SHARE  8
#define BACKLOG_EVENTS_MIN 10000

#define RECENT_EPISODES     16384
#define SAME_START_WITHIN   DUR_SECONDS(1)
#define WAITING_QUEUE_SHARE 4 // episodes that wait for the peers may fill this part of their queue

enum history_state { HISTORY_OPEN, HISTORY_DRAINING, HISTORY_CLOSING, HISTORY_CLOSED };

struct episode_entry {
    struct alert *alert;
    struct alert_episode episode;
};

struct episode_chunk {
    struct list node;
    mono_ns waits_until; // for the peers' start times; see has_due_episodes
    size_t count;
    struct episode_entry items[CHUNK_EPISODES];
};

struct event_chunk { // holds about CHUNK_BYTES; the batch may hold more
    struct list node;
    size_t count;
    struct buf records;
};

struct history {
    struct history_options opt;
    struct log log;
    time_ns created_at;
    enum history_state state;
    struct history_stats stats;
    struct arena scratch;
    struct buf record;

    struct list events, episodes; // chunks, oldest first
    uint64_t event_bytes, episode_count;
    size_t expiry_count;           // among the episodes
    struct episode_entry **recent; // [RECENT_EPISODES]; see recent_slot
    struct history_event gap;      // the gap event that is not queued yet, if lost_count > 0

    mono_ns batch_taken_at;
    size_t backlog_count; // events written since the queues were last empty
    struct list tasks;
    struct timer write_timer, prune_timer, excess_timer, stop_timer;
    file_done_fn *on_closed;
    void *close_owner;

    // The worker owns these members while a task is running.
    struct history_db *db;
    struct history_task *running;
    time_ns now;
    struct history_db_status status;
    struct err error;
    struct history_task write, release, prune, close;
    struct event_chunk *batch; // kept until it has been written
    bool has_more_to_prune;
};

static void continue_closing(struct history *h);

// ---- tasks -------------------------------------------------------------------------------------

static void run_task(void *job)
{
    struct history *h = job;
    err_clear(&h->error);
    if (h->running == &h->close) {
        history_db_close(h->db);
        return;
    }
    history_db_begin(h->db, h->now);
    h->running->run(h->running, h->db);
    history_db_end(h->db, &h->status, &h->error);
}

static void on_task_done(void *job);

static void start_next_task(struct history *h)
{
    if (h->running || list_is_empty(&h->tasks))
        return;
    h->running = list_item(list_take_first(&h->tasks), struct history_task, node);
    h->now = env_now(h->opt.env);
    env_work(h->opt.env, WORK_DATABASE, run_task, on_task_done, h);
}

static void on_task_done(void *job)
{
    struct history *h = job;
    struct history_db_status before = h->stats.db;
    struct err error = h->error;
    h->stats.db = h->status;
    h->stats.errors += error.code != ERR_NONE;
    if (h->status.damaged_count > before.damaged_count)
        log_error(&h->log, "The history is damaged, unreadable or removed; it was replaced",
                  LOG_ERR(&error));
    struct history_task *task = take(&h->running);
    task->on_done(task, &error);
    if (h->opt.on_changed && h->state < HISTORY_CLOSING &&
        (h->stats.db.id != before.id || h->stats.db.last_seq != before.last_seq))
        h->opt.on_changed(h->opt.owner);
    start_next_task(h);
}

static void enqueue(struct history *h, struct history_task *task)
{
    list_append(&h->tasks, &task->node);
    start_next_task(h);
}

// ---- the queues --------------------------------------------------------------------------------

static uint64_t queue_bytes_max(const struct history *h)
{
    return MIN(budget_share(h->opt.env->budget, BUDGET_STATE) / QUEUE_BUDGET_SHARE,
               QUEUE_BYTES_MAX);
}

static void count_dropped(struct history *h, size_t count, const char *cause)
{
    time_ns now = env_now(h->opt.env);
    if (h->gap.lost_count == 0) {
        log_warn(&h->log, "Dropping history events", LOG_C("cause", cause));
        h->gap.other_time = now;
        h->gap.cause = str_c(cause);
    }
    h->gap.time = h->stats.dropped_at = now;
    h->gap.lost_count += count;
    h->stats.dropped += count;
}

static const char *cause_of_backlog(const struct history *h)
{
    return h->stats.error.code ? "write failures" : "queue full";
}

static bool has_room(struct history *h, uint64_t bytes, uint64_t bytes_max)
{
    if (h->state != HISTORY_OPEN)
        return false;
    if (bytes >= bytes_max)
        count_dropped(h, 1, cause_of_backlog(h));
    return bytes < bytes_max;
}

static void write_soon(struct history *h)
{
    h->stats.queued++;
    if (!h->batch && !timer_is_set(&h->write_timer))
        env_timer_after(h->opt.env, &h->write_timer, WRITE_DELAY);
}

static void chunk_add(struct history *h, struct event_chunk *chunk, const struct history_event *e)
{
    buf_clear(&h->record);
    history_event_encode(e, &h->record);
    pb_put_record(&chunk->records, buf_str(&h->record));
    chunk->count++;
}

static void event_chunk_free(struct event_chunk *chunk)
{
    if (!chunk)
        return;
    buf_done(&chunk->records);
    mem_free(chunk);
}

// The slot has the newest queued entry of the alerts that share it, or NULL.
static struct episode_entry **recent_slot(struct history *h, const struct alert *a)
{
    return &h->recent[labels_number(a->labels) % RECENT_EPISODES];
}

static void episode_chunk_free(struct history *h, struct episode_chunk *chunk)
{
    for (size_t i = 0; i < chunk->count; i++) {
        struct episode_entry **slot = recent_slot(h, chunk->items[i].alert);
        if (*slot == &chunk->items[i])
            *slot = NULL;
        tally_subtract(h->expiry_count, chunk->items[i].episode.outcome == OUTCOME_EXPIRED);
        alert_unref(chunk->items[i].alert);
    }
    tally_subtract(h->episode_count, chunk->count);
    list_remove(&chunk->node);
    mem_free(chunk);
}

bool history_admits(struct history *h, enum history_kind kind)
{
    return has_room(h, h->event_bytes,
                    queue_bytes_max(h) / (history_kind_is_of_alert(kind) ? 2 : 1));
}

void history_put(struct history *h, const struct history_event *e)
{
    if (list_is_empty(&h->events) ||
        list_item(h->events.prev, struct event_chunk, node)->records.n >
            CHUNK_BYTES - HISTORY_EVENT_BYTES_MAX)
        list_append(&h->events, &mem_new(struct event_chunk)->node);
    struct event_chunk *chunk = list_item(h->events.prev, struct event_chunk, node);
    tally_subtract(h->event_bytes, chunk->records.n);
    chunk_add(h, chunk, e);
    h->event_bytes += chunk->records.n;
    write_soon(h);
}

// Runs while a write fails or hangs. Queued expiries keep their alerts in memory after the store
// has dropped them, which leaves less room for new alerts.
static void drop_excess(void *owner)
{
    struct history *h = owner;
    env_timer_after(h->opt.env, &h->excess_timer, WRITE_STUCK);
    while (h->episode_count * EPISODE_BYTES >= queue_bytes_max(h) + EPISODE_BYTES) {
        struct episode_chunk *newest = list_item(h->episodes.prev, struct episode_chunk, node);
        count_dropped(h, newest->count, cause_of_backlog(h));
        tally_subtract(h->stats.queued, newest->count);
        episode_chunk_free(h, newest);
    }
}

static struct episode_chunk *episode_chunk_new(const struct history *h)
{
    struct episode_chunk *chunk = mem_new(struct episode_chunk);
    bool has_peers = h->opt.has_peers && h->opt.has_peers(h->opt.owner);
    chunk->waits_until = has_peers ? env_mono(h->opt.env) + SAME_START_WITHIN : TIME_MIN;
    return chunk;
}

void history_put_episode(struct history *h, struct alert *a, struct alert_episode episode,
                         size_t store_size)
{
    bool is_expiry = episode.outcome == OUTCOME_EXPIRED;
    bool is_exempt = is_expiry && h->expiry_count < store_size;
    uint64_t counted = is_exempt ? 0 : h->episode_count - MIN(h->expiry_count, store_size);
    if (!has_room(h, counted * EPISODE_BYTES, queue_bytes_max(h)))
        return;
    if (list_is_empty(&h->episodes) ||
        list_item(h->episodes.prev, struct episode_chunk, node)->count == CHUNK_EPISODES)
        list_append(&h->episodes, &episode_chunk_new(h)->node);
    struct episode_chunk *chunk = list_item(h->episodes.prev, struct episode_chunk, node);
    *recent_slot(h, a) = &chunk->items[chunk->count];
    chunk->items[chunk->count++] = (struct episode_entry){alert_ref(a), episode};
    h->episode_count++;
    h->expiry_count += is_expiry;
    write_soon(h);
}

void history_merge_start(struct history *h, struct alert *copy, time_ns began_at)
{
    struct episode_entry *entry = *recent_slot(h, copy);
    if (!entry || entry->alert->labels != copy->labels ||
        entry->alert->annotations != copy->annotations || entry->episode.outcome != OUTCOME_FIRING)
        return;
    dur_ns earlier_by = sub_saturated(entry->episode.began_at, began_at);
    if (earlier_by <= 0 || earlier_by >= SAME_START_WITHIN)
        return;
    alert_unref(entry->alert);
    entry->alert = alert_ref(copy);
    entry->episode.began_at = began_at;
}

static void drop_queues(struct history *h)
{
    for (struct list *node; (node = list_take_first(&h->events)) != NULL;)
        event_chunk_free(list_item(node, struct event_chunk, node));
    list_each_safe (node, &h->episodes)
        episode_chunk_free(h, list_item(node, struct episode_chunk, node));
    h->event_bytes = 0;
    h->stats.queued = h->batch ? h->batch->count : 0;
}

// ---- writing -----------------------------------------------------------------------------------

static struct history_event event_of(const struct history *h, const struct episode_entry *entry,
                                     struct arena *mem)
{
    const struct alert *a = entry->alert;
    const struct alert_episode *episode = &entry->episode;
    struct history_event e = {
        .kind = HISTORY_FIRING,
        .subject = a->labels->fingerprint,
        .time = episode->began_at,
        .labels = history_labels_of(a->labels, mem),
        .starts_at = a->starts_at.t,
        .annotations = history_labels_of(a->annotations, mem),
        .generator_url = symbol_str(a->generator_url),
    };
    if (episode->outcome != OUTCOME_FIRING) {
        e.other_time = episode->ended_at;
        e.is_start_guessed = episode->began_at < h->created_at;
        e.ends_at = a->ends_at.t;
        e.outcome = episode->outcome == OUTCOME_EXPIRED ? S("expired") : S("resolved");
    }
    return e;
}

static struct event_chunk *take_batch(struct history *h)
{
    struct list *first = list_take_first(&h->events);
    struct event_chunk *batch =
        first ? list_item(first, struct event_chunk, node) : mem_new(struct event_chunk);
    tally_subtract(h->event_bytes, batch->records.n);
    h->batch_taken_at = env_mono(h->opt.env);
    env_timer_after(h->opt.env, &h->excess_timer, WRITE_STUCK);
    return batch;
}

// Returns whether the oldest queued episodes have waited long enough for the peers. Suppose that an
// alert reaches another peer at 10:00:00.1, and this peer at 10:00:00.3. This peer learns the
// earlier time at 10:00:00.8. If it had written its own time by then, it would have to rewrite it.
static bool has_due_episodes(const struct history *h)
{
    if (list_is_empty(&h->episodes))
        return false;
    if (h->episode_count * EPISODE_BYTES >= queue_bytes_max(h) / WAITING_QUEUE_SHARE)
        return true;
    const struct episode_chunk *oldest = list_item(h->episodes.next, struct episode_chunk, node);
    return oldest->waits_until <= env_mono(h->opt.env);
}

static void stop_waiting_for_peers(struct history *h)
{
    list_each (node, &h->episodes)
        list_item(node, struct episode_chunk, node)->waits_until = TIME_MIN;
}

static bool can_add_episodes(const struct history *h)
{
    uint64_t bytes_max =
        CLAMP(queue_bytes_max(h) / BATCH_QUEUE_SHARE, CHUNK_BYTES, BATCH_BYTES_MAX);
    return h->batch->records.n < bytes_max && has_due_episodes(h);
}

static void add_episodes(struct history *h)
{
    for (size_t count = 0; count < SLICE_EPISODES && can_add_episodes(h); count += CHUNK_EPISODES) {
        struct episode_chunk *chunk = list_item(h->episodes.next, struct episode_chunk, node);
        for (size_t i = 0; i < chunk->count; i++) {
            arena_clear(&h->scratch);
            struct history_event e = event_of(h, &chunk->items[i], &h->scratch);
            chunk_add(h, h->batch, &e);
        }
        episode_chunk_free(h, chunk);
    }
}

static void start_write(void *owner)
{
    struct history *h = owner;
    env_timer_cancel(h->opt.env, &h->write_timer);
    if (!h->batch && list_is_empty(&h->events) && !has_due_episodes(h)) {
        env_timer_after(h->opt.env, &h->write_timer, WRITE_DELAY);
        return;
    }
    if (!h->batch)
        h->batch = take_batch(h);
    add_episodes(h);
    if (can_add_episodes(h))
        env_timer_after(h->opt.env, &h->write_timer, 0);
    else
        enqueue(h, &h->write);
}

static void run_write(struct history_task *task, struct history_db *db)
{
    history_db_write(db, buf_str(&container_of(task, struct history, write)->batch->records), 0);
}

// One gap event covers everything that was dropped during a storm or a disk outage.
static void put_gap(struct history *h)
{
    if (h->gap.lost_count == 0 || h->stats.queued > SLICE_EPISODES)
        return;
    history_put(h, &h->gap);
    h->gap.lost_count = 0;
}

static void run_release(struct history_task *task, struct history_db *db)
{
    history_db_drop_cache(db);
    budget_reclaim(container_of(task, struct history, release)->opt.env->budget);
}

// Returns the memory that a backlog has used to the system, once it is written.
static void release_after_backlog(struct history *h)
{
    if (h->stats.queued > 0)
        return;
    if (h->backlog_count > BACKLOG_EVENTS_MIN && h->state == HISTORY_OPEN)
        enqueue(h, &h->release);
    h->backlog_count = 0;
}

static void on_released(UNUSED struct history_task *task, UNUSED const struct err *err)
{
}

static void on_written(struct history_task *task, const struct err *err)
{
    struct history *h = container_of(task, struct history, write);
    if (err->code != ERR_NONE && h->stats.error.code == ERR_NONE)
        log_warn(&h->log, "History write failed; keeping events in memory and retrying",
                 LOG_ERR(err));
    else if (err->code == ERR_NONE && h->stats.error.code != ERR_NONE)
        log_info(&h->log, "History writes succeed again");
    h->stats.error = *err;
    if (err->code == ERR_NONE) {
        h->stats.written += h->batch->count;
        h->backlog_count += h->batch->count;
        tally_subtract(h->stats.queued, h->batch->count);
        event_chunk_free(take(&h->batch));
        env_timer_cancel(h->opt.env, &h->excess_timer);
        put_gap(h);
        release_after_backlog(h);
    }
    if (h->state != HISTORY_OPEN)
        continue_closing(h);
    else if (h->stats.queued > 0)
        env_timer_after(h->opt.env, &h->write_timer,
                        h->batch                           ? RETRY_DELAY
                        : h->stats.queued < SLICE_EPISODES ? WRITE_DELAY
                                                           : 0);
}

void history_flush(struct history *h)
{
    stop_waiting_for_peers(h);
    if (h->state == HISTORY_OPEN && !h->batch && h->stats.queued > 0)
        start_write(h);
}

bool history_submit(struct history *h, struct history_task *task)
{
    if (h->state != HISTORY_OPEN)
        return false;
    enqueue(h, task);
    return true;
}

bool history_withdraw(struct history *h, struct history_task *task)
{
    list_remove(&task->node);
    return h->running != task;
}

// ---- pruning -----------------------------------------------------------------------------------

static void start_prune(void *owner)
{
    struct history *h = owner;
    enqueue(h, &h->prune);
}

static void run_prune(struct history_task *task, struct history_db *db)
{
    container_of(task, struct history, prune)->has_more_to_prune = history_db_prune(db);
}

static void on_pruned(struct history_task *task, UNUSED const struct err *err)
{
    struct history *h = container_of(task, struct history, prune);
    if (h->state == HISTORY_OPEN)
        env_timer_after(h->opt.env, &h->prune_timer, h->has_more_to_prune ? 0 : PRUNE_EVERY);
}

// ---- lifecycle ----------------------------------------------------------------------------------

static void end_closing(struct history *h, const struct err *err)
{
    env_timer_cancel(h->opt.env, &h->stop_timer);
    if (h->on_closed)
        take (&h->on_closed)(h->close_owner, err);
}

static void on_db_closed(struct history_task *task, const struct err *err)
{
    struct history *h = container_of(task, struct history, close);
    h->state = HISTORY_CLOSED;
    end_closing(h, err);
}

static void continue_closing(struct history *h)
{
    if (h->stats.queued > 0 && h->stats.error.code == ERR_NONE) {
        start_write(h);
        return;
    }
    h->state = HISTORY_CLOSING;
    enqueue(h, &h->close);
}

static void on_disk_silent(void *owner)
{
    struct err err = ERR_INIT;
    err_set(&err, ERR_TIMEOUT, "the history's disk does not respond");
    end_closing(owner, &err);
}

// Halfway through HISTORY_STOP_MAX, the events that are still queued are dropped and recorded as a
// gap.
static void on_stop_timer(void *owner)
{
    struct history *h = owner;
    size_t waiting = h->stats.queued - (h->batch ? h->batch->count : 0);
    if (h->state == HISTORY_DRAINING && waiting > 0) {
        count_dropped(h, waiting, "shutdown");
        drop_queues(h);
    }
    timer_init(&h->stop_timer, on_disk_silent, h);
    env_timer_after(h->opt.env, &h->stop_timer, HISTORY_STOP_MAX / 2);
}

struct history *history_new(const struct history_options *opt)
{
    struct history *h = mem_new(struct history);
    *h = (struct history){
        .opt = *opt,
        .log = log_with(&opt->env->log, LOG_C("component", "history")),
        .gap = {.kind = HISTORY_GAP, .subject = opt->db.seed, .peer = opt->db.peer},
        .created_at = env_now(opt->env),
        .recent = mem_zalloc(RECENT_EPISODES * sizeof(struct episode_entry *)),
        .db = history_db_new(&opt->db),
        .write = {.run = run_write, .on_done = on_written},
        .release = {.run = run_release, .on_done = on_released},
        .prune = {.run = run_prune, .on_done = on_pruned},
        .close = {.on_done = on_db_closed},
    };
    list_init(&h->events);
    list_init(&h->episodes);
    list_init(&h->tasks);
    timer_init(&h->write_timer, start_write, h);
    timer_init(&h->prune_timer, start_prune, h);
    timer_init(&h->excess_timer, drop_excess, h);
    timer_init(&h->stop_timer, on_stop_timer, h);
    env_timer_after(opt->env, &h->prune_timer, 0);
    return h;
}

void history_expect_file(struct history *h)
{
    if (!h->running) // otherwise the worker owns the database, and has already looked for its file
        history_db_expect_file(h->db);
}

void history_close(struct history *h, file_done_fn *on_closed, void *owner)
{
    struct err canceled = ERR_INIT;
    err_set(&canceled, ERR_CANCELED, "shutting down");
    bool is_writing = h->batch && !timer_is_set(&h->write_timer);
    h->state = HISTORY_DRAINING;
    h->on_closed = on_closed;
    h->close_owner = owner;
    stop_waiting_for_peers(h);
    env_timer_cancel(h->opt.env, &h->write_timer);
    env_timer_cancel(h->opt.env, &h->prune_timer);
    env_timer_after(h->opt.env, &h->stop_timer, HISTORY_STOP_MAX / 2);
    list_each_safe (node, &h->tasks) {
        struct history_task *task = list_item(node, struct history_task, node);
        if (task == &h->write)
            continue;
        list_remove(node);
        task->on_done(task, &canceled);
    }
    if (!is_writing)
        continue_closing(h);
}

void history_free(struct history *h)
{
    if (!h)
        return;
    assert(!h->running);
    env_timer_cancel(h->opt.env, &h->write_timer);
    env_timer_cancel(h->opt.env, &h->prune_timer);
    env_timer_cancel(h->opt.env, &h->excess_timer);
    drop_queues(h);
    event_chunk_free(h->batch);
    history_db_close(h->db);
    history_db_free(h->db);
    arena_done(&h->scratch);
    buf_done(&h->record);
    mem_free((void *)h->recent);
    mem_free(h);
}

const struct history_stats *history_stats(const struct history *h)
{
    return &h->stats;
}

time_ns history_failing_since(const struct history *h)
{
    dur_ns waited = env_mono(h->opt.env) - h->batch_taken_at;
    bool is_failing = h->batch && (h->stats.error.code != ERR_NONE || waited > WRITE_SLOW);
    return is_failing ? env_now(h->opt.env) - waited : TIME_UNSET;
}
