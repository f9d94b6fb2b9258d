// SPDX-License-Identifier: Apache-2.0
#include "base/io/http_lines.h"

#include "base/core/alloc.h"
#include "base/core/hash.h"

#define CALL_BYTES ((uint64_t)16 << 10) // allocated at once; the connection follows later

// The calls of one requester to one host.
struct http_line {
    const void *requester;
    char *host; // "https://name:443"
    uint64_t hash;
    struct list waiting; // struct http_call
    uint32_t in_flight;
    uint32_t call_count;
    struct list *stands_in; // one of http_lines' lists; NULL: nothing may begin
    struct list link;
};

void http_lines_init(struct http_lines *all, struct env_uv *e)
{
    all->env = &e->env;
    all->seed = rand_u64(&e->rand);
    all->per_line_max =
        e->options.http_per_line_max ? e->options.http_per_line_max : HTTP_PER_LINE_MAX;
    all->in_flight_max =
        e->options.http_in_flight_max ? e->options.http_in_flight_max : HTTP_IN_FLIGHT_MAX;
    list_init(&all->paced);
    list_init(&all->telling);
    list_init(&all->idle);
    list_init(&all->busy);
}

struct line_key {
    const void *requester;
    str host;
};

static bool line_matches(const void *item, const void *key)
{
    const struct http_line *l = item;
    const struct line_key *k = key;
    return l->requester == k->requester && str_eq(str_c(l->host), k->host);
}

static struct http_line *line_get(struct http_lines *all, const void *requester, str scheme,
                                  str name, uint16_t port)
{
    defer(buf_done) struct buf host = {0};
    buf_put_lower(&host, scheme);
    buf_put(&host, S("://"));
    buf_put_lower(&host, name);
    buf_put_c(&host, ':');
    buf_put_u64(&host, port);
    struct line_key key = {requester, buf_str(&host)};
    uint64_t hash = hash_mix(hash_seeded(all->seed, key.host), (uintptr_t)requester);
    struct http_line *l = map_find(&all->by_key, hash, line_matches, &key);
    if (l)
        return l;
    l = mem_new(struct http_line);
    l->requester = requester;
    l->host = mem_dup(key.host);
    l->hash = hash;
    list_init(&l->waiting);
    map_insert(&all->by_key, hash, l);
    return l;
}

static const struct http_call *first_waiting(const struct http_line *l)
{
    return list_item(l->waiting.next, struct http_call, link);
}

static struct list *place_of(struct http_lines *all, const struct http_line *l)
{
    if (list_is_empty(&l->waiting))
        return NULL;
    if (first_waiting(l)->is_paced)
        return &all->paced;
    if (l->in_flight == 0)
        return first_waiting(l)->body.n ? &all->telling : &all->idle;
    return l->in_flight < all->per_line_max ? &all->busy : NULL;
}

static void line_update(struct http_lines *all, struct http_line *l)
{
    struct list *place = place_of(all, l);
    if (place == l->stands_in)
        return;
    list_remove(&l->link);
    l->stands_in = place;
    if (place)
        list_append(place, &l->link);
}

static void line_leave(struct http_lines *all, struct http_line *l)
{
    if (--l->call_count)
        return;
    list_remove(&l->link);
    map_remove_item(&all->by_key, l->hash, l);
    mem_free(l->host);
    mem_free(l);
}

void http_lines_join(struct http_lines *all, struct http_call *call, str scheme)
{
    call->line = line_get(all, call->requester, scheme, call->hostname, call->port);
    call->line->call_count++;
    call->state = CALL_WAITING;
    list_append(&call->line->waiting, &call->link);
    line_update(all, call->line);
}

// Whose turn it is. A part of the places is for those who have no call under way, so that slow
// answers to some leave room for all others.
static struct list *next_line(struct http_lines *all)
{
    if (!list_is_empty(&all->paced) && all->in_flight < all->in_flight_max)
        return all->paced.next;
    if (!list_is_empty(&all->telling) && all->in_flight < all->in_flight_max)
        return all->telling.next;
    if (!list_is_empty(&all->idle) && all->in_flight < all->in_flight_max)
        return all->idle.next;
    if (!list_is_empty(&all->busy) && all->in_flight < all->in_flight_max / 4 * 3)
        return all->busy.next;
    return NULL;
}

bool http_lines_have_next(struct http_lines *all)
{
    return next_line(all) != NULL;
}

// Connections get at most half of the free memory: as much as they may hold has to stay free. A
// line with an alert to send needs only its own connection.
static bool has_memory(const struct http_lines *all, const struct http_line *l)
{
    if (l->stands_in == &all->paced ||
        all->in_flight < (l->in_flight ? HTTP_UNBUDGETED : 2 * HTTP_UNBUDGETED))
        return true;
    if (l->stands_in == &all->telling)
        return budget_take(all->env->budget, BUDGET_ESSENTIAL, HTTP_CONNECTION_BYTES);
    return budget_take_leaving(all->env->budget, BUDGET_WORK, CALL_BYTES,
                               (uint64_t)all->in_flight * HTTP_CONNECTION_BYTES);
}

struct http_call *http_lines_take_next(struct http_lines *all)
{
    struct http_line *l = list_item(next_line(all), struct http_line, link);
    if (!has_memory(all, l))
        return NULL;
    struct list *first = list_take_first(&l->waiting);
    l->in_flight++;
    all->in_flight++;
    list_remove(&l->link); // to the end of those who wait
    l->stands_in = NULL;
    line_update(all, l);
    return list_item(first, struct http_call, link);
}

void http_lines_leave(struct http_lines *all, struct http_call *call)
{
    struct http_line *l = take(&call->line);
    if (!l)
        return;
    if (call->state != CALL_WAITING) {
        l->in_flight--;
        all->in_flight--;
    }
    line_update(all, l);
    line_leave(all, l);
}
