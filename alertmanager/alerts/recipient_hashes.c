// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/alerts/recipient_hashes.h"

#include "base/core/alloc.h"
#include "base/core/hash.h"
#include "base/env/work.h"
#include "base/text/codec/slow_hash.h"

#define HASHES_PER_JOB 16 // a job cannot be cancelled, and other jobs wait for it

struct hash_job {
    struct recipient_hashes *owner; // NULL once that is gone
    struct recipient copies[HASHES_PER_JOB];
    size_t indexes[HASHES_PER_JOB], count;
};

static bool start_job(struct recipient_hashes *h);

static void compute(void *job)
{
    struct hash_job *j = job;
    for (struct recipient *r = j->copies; r < j->copies + j->count; r++)
        slow_hash(str_from(r->digest, SHA256_BYTES), r->salt, &r->hash);
}

// A reload may have moved or changed a receiver meanwhile. A failed hash equals no peer's.
static void on_job_done(void *job)
{
    struct hash_job *j = job;
    struct recipient_hashes *h = j->owner;
    for (size_t i = 0; h && i < j->count && j->indexes[i] < h->count; i++) {
        struct recipient *r = &h->items[j->indexes[i]];
        if (memcmp(r->digest, j->copies[i].digest, SHA256_BYTES) == 0)
            r->hash = j->copies[i].hash ?: env_random(h->env) | 1;
    }
    mem_free(j);
    if (h && !start_job(h))
        h->on_computed(h->owner);
}

static bool start_job(struct recipient_hashes *h) // false if no hash is missing
{
    struct hash_job job = {.owner = h};
    for (size_t i = 0; i < h->count && job.count < HASHES_PER_JOB; i++) {
        if (h->items[i].is_needed && h->items[i].hash == 0) {
            job.copies[job.count] = h->items[i];
            job.indexes[job.count++] = i;
        }
    }
    h->job = job.count > 0 ? mem_new(struct hash_job) : NULL;
    if (!h->job)
        return false;
    *h->job = job;
    env_work(h->env, WORK_BULK, compute, on_job_done, h->job);
    return true;
}

uint64_t recipient_hashes_get(struct recipient_hashes *h, size_t index)
{
    struct recipient *r = &h->items[index];
    r->is_needed = true;
    if (r->hash == 0 && !h->job)
        start_job(h);
    return r->hash;
}

uint64_t recipient_hashes_get_now(struct recipient_hashes *h, size_t index)
{
    struct recipient *r = &h->items[index];
    if (r->hash == 0)
        slow_hash(str_from(r->digest, SHA256_BYTES), r->salt, &r->hash);
    return r->hash ?: env_random(h->env) | 1;
}

void recipient_hashes_reload(struct recipient_hashes *h, const struct config *old,
                             const struct config *config)
{
    struct recipient *items = mem_array(struct recipient, config->receiver_count);
    for (size_t i = 0; i < config->receiver_count; i++) {
        str name = config->receivers[i].name;
        const struct config_receiver *known = old ? config_find_receiver(old, name) : NULL;
        items[i] =
            known ? h->items[known - old->receivers] : (struct recipient){.salt = xxh64(name)};
    }
    mem_free(h->items);
    h->items = items;
    h->count = config->receiver_count;
}

void recipient_hashes_done(struct recipient_hashes *h)
{
    if (h->job)
        h->job->owner = NULL;
    mem_free(h->items);
}
