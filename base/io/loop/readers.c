// SPDX-License-Identifier: Apache-2.0
#include "base/io/loop/readers.h"

#include <pthread.h>
#include <uv.h>

#include "base/core/containers/hash.h"
#include "base/core/containers/list.h"
#include "base/core/containers/map.h"
#include "base/core/memory/alloc.h"

#define STACK_BYTES  ((size_t)1 << 20)
#define RESULT_KEPT  DUR_HOURS(1) // after its last use
#define WAITS_ONE_IN 10

struct reading { // one query, and its latest result
    struct file_query query;
    struct list in_queue;
    uint32_t refs;         // callers and reads under way
    uint64_t begun, ended; // the number of the latest read that has begun, and ended; from 1
    mono_ns begun_at, kept_until;
    enum err_code code;
    struct buf result; // the error's text, unless `code` is ERR_NONE
    char path[];
};

static struct {
    pthread_mutex_t lock; // guards everything here, and the readings
    pthread_cond_t has_work, has_result;
    struct map readings;
    struct list queue;
    bool has_idle_thread;
    mono_ns rested_at; // when the brief waits so far will have taken only their share of the time
    mono_ns swept_at;
} all = {.lock = PTHREAD_MUTEX_INITIALIZER,
         .has_work = PTHREAD_COND_INITIALIZER,
         .has_result = PTHREAD_COND_INITIALIZER,
         .queue = {&all.queue, &all.queue}};

static mono_ns now(void)
{
    return (mono_ns)uv_hrtime();
}

// ---- readings ----------------------------------------------------------------------------------

static void free_if_unused(struct reading *r)
{
    if (r->refs > 0 || now() < r->kept_until)
        return;
    map_remove_item(&all.readings, xxh64(r->query.path), r);
    buf_wipe(&r->result);
    mem_free(r);
}

static bool has_query(const void *item, const void *key)
{
    const struct file_query *a = &((const struct reading *)item)->query, *b = key;
    return a->run == b->run && a->bytes_max == b->bytes_max && str_eq(a->path, b->path);
}

static struct reading *reading_ref(struct file_query q)
{
    struct reading *r = map_find(&all.readings, xxh64(q.path), has_query, &q);
    if (!r) {
        r = mem_zalloc(sizeof(*r) + q.path.n);
        r->query = q;
        r->query.path.p = q.path.n ? memcpy(r->path, q.path.p, q.path.n) : "";
        map_insert(&all.readings, xxh64(q.path), r);
    }
    r->refs++;
    if (now() - all.swept_at > RESULT_KEPT) {
        all.swept_at = now();
        map_each (struct reading, other, &all.readings)
            free_if_unused(other);
    }
    return r;
}

static void reading_unref(struct reading *r)
{
    r->refs--;
    free_if_unused(r);
}

// ---- the threads -------------------------------------------------------------------------------

// The lock is released for a moment. A thread that wakes would otherwise block on it at once, which
// doubles the thread switches for each file.
static void wake(pthread_cond_t *condition)
{
    pthread_mutex_unlock(&all.lock);
    pthread_cond_broadcast(condition);
    pthread_mutex_lock(&all.lock);
}

static void run_read(struct reading *r)
{
    uint64_t number = r->begun;
    struct buf result = {0};
    struct err err = ERR_INIT;
    pthread_mutex_unlock(&all.lock);
    if (!r->query.run(r->query.path, r->query.bytes_max, &result, &err)) {
        buf_wipe(&result);
        buf_put(&result, err_str(&err));
    }
    pthread_mutex_lock(&all.lock);
    buf_wipe(number > r->ended ? &r->result : &result);
    if (number > r->ended) {
        r->ended = number;
        r->code = err.code;
        r->result = result;
    }
    reading_unref(r);
}

// A thread ends after its read, unless it becomes the only idle one.
static void *run_reader(UNUSED void *argument)
{
    pthread_setname_np(pthread_self(), "reader");
    pthread_mutex_lock(&all.lock);
    for (bool is_spare = false; !is_spare;) {
        while (list_is_empty(&all.queue))
            pthread_cond_wait(&all.has_work, &all.lock);
        run_read(list_item(list_take_first(&all.queue), struct reading, in_queue));
        is_spare = all.has_idle_thread;
        all.has_idle_thread = true;
        wake(&all.has_result);
    }
    pthread_mutex_unlock(&all.lock);
    return NULL;
}

static bool add_thread(void)
{
    pthread_t thread;
    pthread_attr_t attributes;
    pthread_attr_init(&attributes);
    pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
    pthread_attr_setstacksize(&attributes, STACK_BYTES);
    bool ok = pthread_create(&thread, &attributes, run_reader, NULL) == 0;
    pthread_attr_destroy(&attributes);
    return ok;
}

// Begins a read, unless a recent one is still under way. Returns whether it has.
static bool begin_read(struct reading *r)
{
    uint64_t hanging = r->begun - r->ended;
    if (list_is_linked(&r->in_queue) ||
        (hanging > 0 && (now() - r->begun_at) >> hanging < DUR_SECONDS(1)))
        return false;
    bool has_thread = all.has_idle_thread || add_thread();
    if (!has_thread && hanging > 0)
        return false;
    all.has_idle_thread = false;
    r->refs++;
    r->begun++;
    r->begun_at = now();
    if (!has_thread) { // at the limit of threads, a read that may block is better than none
        run_read(r);
        wake(&all.has_result);
        return true;
    }
    list_append(&all.queue, &r->in_queue);
    wake(&all.has_work);
    return true;
}

// ---- the callers -------------------------------------------------------------------------------

static void await_any_result(mono_ns until)
{
    const struct timespec at = {until / DUR_SECONDS(1), until % DUR_SECONDS(1)};
    pthread_cond_clockwait(&all.has_result, &all.lock, CLOCK_MONOTONIC, &at);
}

// Returns the result of read `number` or a later one, and releases the reading and the lock.
static bool conclude(struct reading *r, uint64_t number, struct buf *out, struct err *err)
{
    bool ok = r->ended >= number && r->code == ERR_NONE;
    if (ok)
        buf_put(out, buf_str(&r->result));
    else if (r->ended >= number)
        err_set(err, r->code, "%.*s", STR(buf_str(&r->result)));
    else
        err_set(err, ERR_TIMEOUT, "read %.*s: the file system does not respond",
                STR(r->query.path));
    reading_unref(r);
    pthread_mutex_unlock(&all.lock);
    return ok;
}

bool readers_get_briefly(struct file_query q, struct buf *out, struct err *err)
{
    pthread_mutex_lock(&all.lock);
    struct reading *r = reading_ref(q);
    mono_ns began = now();
    r->kept_until = began + RESULT_KEPT;
    if (begin_read(r) && r->begun == r->ended + 1) {
        dur_ns spent = MAX(all.rested_at - began, 0) / WAITS_ONE_IN;
        dur_ns wait = MAX(READ_WAIT_BRIEF - spent, READ_WAIT_MIN);
        while (r->ended < r->begun && now() < began + wait)
            await_any_result(began + wait);
        all.rested_at = MAX(all.rested_at, began) +
                        (CLAMP(now() - began, READ_WAIT_MIN, wait) - READ_WAIT_MIN) * WAITS_ONE_IN;
    }
    return conclude(r, 1, out, err);
}

bool readers_get_patiently(struct file_query q, const struct read_wait *w, struct buf *out,
                           struct err *err)
{
    pthread_mutex_lock(&all.lock);
    struct reading *r = reading_ref(q);
    uint64_t number = r->begun + 1;
    dur_ns pause_max = MIN(w->limit, DUR_SECONDS(1));
    for (mono_ns until = now() + w->limit; r->ended < number && !w->is_canceled && now() < until;) {
        begin_read(r);
        if (now() >= w->slow_at)
            w->on_slow();
        if (r->ended < number && !w->is_canceled) // begin_read has released the lock
            await_any_result(MIN(now() + pause_max, w->slow_at));
    }
    return conclude(r, number, out, err);
}

void readers_wake(void)
{
    pthread_mutex_lock(&all.lock);
    pthread_cond_broadcast(&all.has_result);
    pthread_mutex_unlock(&all.lock);
}
