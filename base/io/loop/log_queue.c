// SPDX-License-Identifier: Apache-2.0
#include "base/io/loop/log_queue.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <unistd.h>

static struct {
    int fd;
    pthread_mutex_t lock; // guards `lines`
    pthread_cond_t has_lines;
    struct buf lines;
    struct buf writing;       // the lines that the thread has taken
    _Atomic size_t unwritten; // bytes of both
    _Atomic uint64_t dropped; // lines
    uint64_t dropped_and_logged;
} queue = {.lock = PTHREAD_MUTEX_INITIALIZER, .has_lines = PTHREAD_COND_INITIALIZER};

void log_write_all(int fd, str text)
{
    while (text.n) {
        ssize_t n = write(fd, text.p, text.n);
        if (n >= 0)
            text = str_skip(text, (size_t)n);
        else if (errno == EAGAIN)
            poll(&(struct pollfd){.fd = fd, .events = POLLOUT}, 1, -1);
        else if (errno != EINTR)
            return; // a failure to log cannot be reported
    }
}

// Writes whole lines of up to PIPE_BUF bytes at once, which no other writer to a pipe can split.
static void write_lines(str lines)
{
    while (lines.n) {
        size_t end = str_find_last(str_slice(lines, 0, PIPE_BUF), '\n');
        size_t bytes = end == STR_NONE ? lines.n : end + 1;
        log_write_all(queue.fd, str_slice(lines, 0, bytes));
        queue.unwritten -= bytes;
        lines = str_skip(lines, bytes);
    }
}

static void *run_writer(UNUSED void *argument)
{
    pthread_setname_np(pthread_self(), "log");
    for (;;) {
        pthread_mutex_lock(&queue.lock);
        while (queue.lines.n == 0)
            pthread_cond_wait(&queue.has_lines, &queue.lock);
        queue.writing = take(&queue.lines);
        pthread_mutex_unlock(&queue.lock);
        write_lines(buf_str(&queue.writing));
        buf_done(&queue.writing);
    }
    return NULL;
}

static void put_line(UNUSED void *owner, UNUSED enum log_level level, str line)
{
    if (queue.unwritten >= LOG_QUEUE_BYTES) {
        queue.dropped++;
        return;
    }
    pthread_mutex_lock(&queue.lock);
    buf_put(&queue.lines, line);
    queue.unwritten += line.n;
    pthread_mutex_unlock(&queue.lock);
    pthread_cond_signal(&queue.has_lines);
}

void log_queue_start(struct log_sink *sink, int fd)
{
    pthread_t thread;
    queue.fd = fd;
    if (pthread_create(&thread, NULL, run_writer, NULL) != 0)
        return; // the sink goes on writing by itself
    pthread_detach(thread);
    atexit(log_queue_drain);
    sink->write = put_line;
}

void log_queue_drain(void)
{
    for (dur_ns waited = 0; queue.unwritten > 0 && waited < LOG_QUEUE_DRAIN_MAX;
         waited += DUR_MS(2))
        poll(NULL, 0, 2);
}

void log_queue_report(const struct log *log)
{
    uint64_t count = queue.dropped - queue.dropped_and_logged;
    if (count == 0 || queue.unwritten > 0)
        return;
    queue.dropped_and_logged += count;
    log_warnf(log, "%llu log lines were dropped, because their reader was too slow",
              (unsigned long long)count);
}

static void collect_dropped(void *counter)
{
    metric_set(counter, (double)queue.dropped);
}

void log_queue_expose(struct metrics *m)
{
    metrics_on_collect(
        m, collect_dropped,
        metrics_counter(m, "tocsin_log_lines_dropped_total",
                        "Log lines that were dropped, because their reader was too slow."));
}
