// SPDX-License-Identifier: Apache-2.0
#include "base/io/http_lines.h"

#include "base/core/alloc.h"
#include "base/core/hash.h"

// The calls of one requester to one host.
struct http_line {
    const void *requester;
    char *host; // "https://name:443"
    uint64_t hash;
    struct list waiting; // struct http_call
    uint32_t in_flight;
    uint32_t call_count;
    struct list *stands_in; // one of http_lines' three; NULL: nothing may begin
    struct list link;
};

void http_lines_init(struct http_lines *all, struct env_uv *e)
{
    all->seed = rand_u64(&e->rand);
    all->per_line_max =
        e->options.http_per_line_max ? e->options.http_per_line_max : HTTP_PER_LINE_MAX;
    all->in_flight_max =
        e->options.http_in_flight_max ? e->options.http_in_flight_max : HTTP_IN_FLIGHT_MAX;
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

static void line_update(struct http_lines *all, struct http_line *l)
{
    struct list *place = list_is_empty(&l->waiting)         ? NULL
                         : l->in_flight == 0                ? &all->idle
                         : l->in_flight < all->per_line_max ? &all->busy
                                                            : NULL;
    if (place == &all->idle && list_item(l->waiting.next, struct http_call, link)->body.n)
        place = &all->telling;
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

struct http_call *http_lines_take_next(struct http_lines *all)
{
    struct http_line *l = list_item(next_line(all), struct http_line, link);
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
