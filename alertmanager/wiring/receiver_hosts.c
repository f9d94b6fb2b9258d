// SPDX-License-Identifier: Apache-2.0
#include "alertmanager/wiring/receiver_hosts.h"

#include "alertmanager/config/receivers/kinds.h"
#include "base/core/memory/alloc.h"
#include "base/env/dns.h"
#include "base/env/files.h"
#include "base/env/slice.h"
#include "base/model/httpconf.h"
#include "base/text/web/url.h"

#define URL_FILE_BYTES_MAX  ((size_t)64 << 10)
#define RECEIVERS_PER_SLICE 1024

struct receiver_hosts {
    struct env *env;
    const struct config *config;

    // The state of the current round, which looks up one name at a time.
    struct arena mem;
    str names[RECEIVER_HOSTS_MAX];
    size_t receivers_read, count, next;
    struct dns_query *query;
    struct timer timer; // collects the names for the next round
};

static void add_name(struct receiver_hosts *h, str name)
{
    struct addr ip;
    if (name.n == 0 || addr_parse_ip(name, &ip) || h->count == RECEIVER_HOSTS_MAX)
        return;
    if (!str_list_has((struct str_list){h->names, h->count}, name))
        h->names[h->count++] = arena_str(&h->mem, name);
}

// Adds the URL's host to the names to look up. Only the text before the first template action is
// parsed, since the rest is not known yet.
static void add_url(struct receiver_hosts *h, str text)
{
    defer(arena_done) struct arena mem = {0};
    size_t action_at = str_find_str(text, S("{{"));
    struct url url;
    if (url_parse(str_trim(str_slice(text, 0, action_at)), &mem, &url, NULL) &&
        (action_at == STR_NONE || url.path.n))
        add_name(h, url_hostname(&url));
}

static void add_request(struct receiver_hosts *h, const struct httpconf_proxy *proxy, str url)
{
    if (!proxy->from_environment)
        add_url(h, proxy->url.n ? proxy->url : url);
}

static void add_integration(struct receiver_hosts *h, enum receiver_kind_id kind,
                            const struct integration_conf *conf)
{
    defer(buf_done) struct buf text = {0};
    struct receiver_server server = receiver_server(kind, conf);
    add_name(h, server.host);
    if (server.url_file.n &&
        env_file_read(h->env, server.url_file, URL_FILE_BYTES_MAX, &text, NULL))
        server.url = buf_str(&text);
    if (!conf->http || server.url.n == 0)
        return;
    add_request(h, &conf->http->proxy, server.url);
    if (conf->http->oauth2)
        add_request(h, &conf->http->oauth2->proxy, conf->http->oauth2->token_url);
}

static void look_up_next(struct receiver_hosts *h);

static void on_addresses(void *owner, UNUSED const struct dns_record *records, UNUSED size_t count,
                         UNUSED const struct err *err)
{
    struct receiver_hosts *h = owner;
    h->query = NULL;
    look_up_next(h);
}

static void look_up_next(struct receiver_hosts *h)
{
    if (h->next < h->count) {
        h->query = env_resolve(h->env, h->names[h->next++], DNS_HOST, 0, on_addresses, h);
        return;
    }
    arena_done(&h->mem);
    h->receivers_read = h->count = h->next = 0;
    env_timer_after(h->env, &h->timer, RECEIVER_HOSTS_INTERVAL);
}

static void add_receiver(struct receiver_hosts *h, const struct config_receiver *r)
{
    for (enum receiver_kind_id kind = 0; r->is_routed && kind < RECEIVER_KIND_COUNT; kind++) {
        struct integration_conf *const *confs = r->lists[kind].items;
        for (size_t i = 0; i < r->lists[kind].count; i++)
            add_integration(h, kind, confs[i]);
    }
}

static void collect_names(void *owner)
{
    struct receiver_hosts *h = owner;
    struct slice slice = slice_begin(h->env, RECEIVERS_PER_SLICE);
    while (h->receivers_read < h->config->receiver_count && slice_has_time(&slice))
        add_receiver(h, &h->config->receivers[h->receivers_read++]);
    if (h->receivers_read < h->config->receiver_count)
        env_timer_after(h->env, &h->timer, 0);
    else
        look_up_next(h);
}

struct receiver_hosts *receiver_hosts_new(struct env *env, const struct config *config)
{
    struct receiver_hosts *h = mem_new(struct receiver_hosts);
    h->env = env;
    h->config = config;
    timer_init(&h->timer, collect_names, h);
    env_timer_after(env, &h->timer, 0);
    return h;
}

void receiver_hosts_free(struct receiver_hosts *h)
{
    if (!h)
        return;
    env_resolve_cancel(h->env, h->query);
    env_timer_cancel(h->env, &h->timer);
    arena_done(&h->mem);
    mem_free(h);
}
