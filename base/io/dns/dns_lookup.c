// SPDX-License-Identifier: Apache-2.0
#include "base/io/dns/dns_lookup.h"

#include <netdb.h>
#include <unistd.h>

#include "base/core/alloc.h"

// The query for one record type of the fully qualified name (candidate) that is being tried.
struct question {
    struct dns_lookup *lookup;
    enum dns_kind kind;
    struct dns_exchange *exchange;
    size_t failure_count;
    struct dns_response response;
};

struct dns_lookup {
    struct dns_resolver *resolver;
    struct arena mem;
    str name, known_fqdn;
    enum dns_kind kind;
    dns_result_fn *on_result;
    void *owner;
    struct timer start_timer;

    struct dns_config config;
    size_t first_server;
    str *candidates;
    size_t candidate_count, candidate_index;
    struct question questions[2]; // A and AAAA, or a single type
    size_t question_count, open_count;
    struct dns_response verdict; // the result if no name of the search list has records
    bool is_verdict_final;       // `verdict` is the response for known_fqdn
    uv_getaddrinfo_t libc_request;
};

static void query_next_candidate(struct dns_lookup *l);

static bool wants_addresses(const struct dns_lookup *l)
{
    return l->kind != DNS_SRV && l->kind != DNS_MX;
}

static uint8_t ip_bytes_of(enum dns_kind kind) // 0 unless DNS_A or DNS_AAAA
{
    return kind == DNS_A ? 4 : kind == DNS_AAAA ? 16 : 0;
}

static void finish(struct dns_lookup *l, struct dns_result result)
{
    dns_sort_addresses(result.response.records, result.response.count);
    l->on_result(l->owner, &result);
    dns_lookup_cancel(l);
}

// ---- the order of addresses ----------------------------------------------------------------

enum rank { RANK_GLOBAL_IPV6, RANK_IPV4, RANK_LOCAL_IPV6, RANK_NO_ROUTE, RANK_COUNT };

static bool is_global_ipv6(const struct addr *a) // ::1 counts as global too
{
    return a->ip_bytes == 16 && ((a->ip[0] & 0xe0) == 0x20 || addr_is_loopback(a));
}

// Ranks an address by whether and how this host can reach it. The function connects a datagram
// socket, which sends nothing and only selects a route and a source address.
static enum rank rank_of(struct addr to)
{
    struct sockaddr_storage sa;
    struct addr source;
    to.port = 9; // the discard port
    socklen_t bytes = addr_to_os(&to, &sa);
    int fd = socket(sa.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return RANK_NO_ROUTE;
    bool has_route = connect(fd, (struct sockaddr *)&sa, bytes) == 0 &&
                     getsockname(fd, (struct sockaddr *)&sa, &bytes) == 0 &&
                     addr_from_os((struct sockaddr *)&sa, &source);
    close(fd);
    if (!has_route)
        return RANK_NO_ROUTE;
    if (to.ip_bytes == 4)
        return RANK_IPV4;
    return is_global_ipv6(&to) && is_global_ipv6(&source) ? RANK_GLOBAL_IPV6 : RANK_LOCAL_IPV6;
}

void dns_sort_addresses(struct dns_record *records, size_t count)
{
    bool has_both_families = false;
    for (size_t i = 1; i < count; i++)
        has_both_families |= records[i].addr.ip_bytes != records[0].addr.ip_bytes;
    if (!has_both_families)
        return;
    struct ranked {
        struct addr addr;
        enum rank rank;
    } *all = mem_array(struct ranked, count);
    for (size_t i = 0; i < count; i++)
        all[i] = (struct ranked){records[i].addr, rank_of(records[i].addr)};
    for (enum rank rank = 0; rank < RANK_COUNT; rank++) {
        for (size_t i = 0; i < count; i++) {
            if (all[i].rank == rank)
                (records++)->addr = all[i].addr;
        }
    }
    mem_free(all);
}

// ---- the hosts file and libc ---------------------------------------------------------------

static bool finish_from_hosts(struct dns_lookup *l)
{
    struct dns_response r = {.outcome = DNS_ANSWERED};
    r.records = dns_config_hosts(l->resolver->env, &l->config, l->name, ip_bytes_of(l->kind),
                                 &l->mem, &r.count);
    if (r.count)
        finish(l, (struct dns_result){.response = r});
    return r.count > 0;
}

static void on_libc_done(uv_getaddrinfo_t *request, UNUSED int status, struct addrinfo *list)
{
    struct dns_lookup *l = request->data;
    struct dns_response r = {.outcome = DNS_ANSWERED,
                             .records = arena_array(&l->mem, struct dns_record, DNS_RECORDS_MAX),
                             .ttl = DNS_TTL_LIBC};
    l->resolver->libc_count--;
    for (const struct addrinfo *a = list; a && r.count < DNS_RECORDS_MAX; a = a->ai_next)
        r.count += addr_from_os(a->ai_addr, &r.records[r.count].addr);
    uv_freeaddrinfo(list);
    finish(l, (struct dns_result){.response = r.count ? r : l->verdict});
}

// Falls back to getaddrinfo, and returns true if the call has started. A name that DNS has resolved
// before gets no fallback, because libc would only wait for the same name servers.
static bool query_libc(struct dns_lookup *l)
{
    struct dns_resolver *r = l->resolver;
    if (!l->config.needs_libc || !dns_is_failure(l->verdict.outcome) || l->known_fqdn.n ||
        r->libc_count == DNS_LIBC_MAX || r->env->is_closing)
        return false;
    const struct addrinfo hints = {
        .ai_socktype = SOCK_STREAM,
        .ai_family = l->kind == DNS_A      ? AF_INET
                     : l->kind == DNS_AAAA ? AF_INET6
                                           : AF_UNSPEC,
    };
    l->libc_request.data = l;
    if (uv_getaddrinfo(&r->env->loop, &l->libc_request, on_libc_done, l->name.p, NULL, &hints))
        return false;
    r->libc_count++;
    return true;
}

static void after_last_candidate(struct dns_lookup *l)
{
    if (wants_addresses(l) && l->config.order == DNS_HOSTS_LAST && finish_from_hosts(l))
        return;
    if (!wants_addresses(l) || !query_libc(l))
        finish(l, (struct dns_result){.response = l->verdict});
}

// ---- candidates ----------------------------------------------------------------------------

// Merges the A and AAAA responses. `first` must have records.
static struct dns_result join_families(struct dns_lookup *l, const struct question *first)
{
    struct dns_result result = {first->response, l->candidates[l->candidate_index], 0};
    if (l->question_count == 1)
        return result;
    const struct question *second = &l->questions[first == l->questions];
    const struct dns_response *more = &second->response;
    struct dns_response *r = &result.response;
    if (dns_is_failure(more->outcome)) {
        result.failed_ip_bytes = ip_bytes_of(second->kind);
        r->why = more->why;
        r->server = more->server;
    } else if (more->count) {
        r->records = arena_array(&l->mem, struct dns_record, r->count + more->count);
        memcpy(r->records, first->response.records, r->count * sizeof(*r->records));
        memcpy(r->records + r->count, more->records, more->count * sizeof(*r->records));
        r->count += more->count;
        r->ttl = MIN(r->ttl, more->ttl);
    }
    return result;
}

static void after_candidate(struct dns_lookup *l)
{
    const struct question *first = &l->questions[0], *last = &l->questions[l->question_count - 1];
    const struct question *decisive =
        last->response.outcome < first->response.outcome ? last : first;
    if (decisive->response.outcome == DNS_ANSWERED) {
        finish(l, join_families(l, decisive));
        return;
    }
    str fqdn = l->candidates[l->candidate_index++];
    bool is_known = str_eq_nocase(fqdn, l->known_fqdn);
    bool is_name_itself = fqdn.n <= l->name.n + 1;
    if (is_known || (is_name_itself && !l->is_verdict_final))
        l->verdict = decisive->response;
    l->is_verdict_final |= is_known;
    query_next_candidate(l);
}

static void on_response(void *owner, const struct dns_response *response);

static void query_server(struct question *q)
{
    struct dns_lookup *l = q->lookup;
    const struct dns_config *c = &l->config;
    const struct dns_question question = {
        .name = l->candidates[l->candidate_index].p,
        .kind = q->kind,
        .server = c->servers[(l->first_server + q->failure_count) % c->server_count],
        .timeout = c->timeout,
        .is_tcp_only = c->is_tcp_only,
        .mem = &l->mem,
    };
    q->exchange = dns_exchange_start(l->resolver->env, &question, on_response, q);
}

static void on_response(void *owner, const struct dns_response *response)
{
    struct question *q = owner;
    struct dns_lookup *l = q->lookup;
    q->exchange = NULL;
    q->response = *response;
    if (dns_is_failure(response->outcome) &&
        ++q->failure_count < l->config.attempts * l->config.server_count)
        query_server(q);
    else if (--l->open_count == 0)
        after_candidate(l);
    else if (l->config.is_sequential)
        query_server(q + 1);
}

static void query_next_candidate(struct dns_lookup *l)
{
    if (l->candidate_index == l->candidate_count) {
        after_last_candidate(l);
        return;
    }
    l->open_count = l->question_count;
    for (size_t i = 0; i < l->question_count; i++) {
        l->questions[i].failure_count = 0;
        if (i == 0 || !l->config.is_sequential)
            query_server(&l->questions[i]);
    }
}

// ---- lifecycle ----------------------------------------------------------------------------------

static void on_start(void *owner)
{
    struct dns_lookup *l = owner;
    l->config = dns_config_read(l->resolver->env, &l->mem);
    enum dns_order order = wants_addresses(l) ? l->config.order : DNS_HOSTS_UNUSED;
    if ((order == DNS_HOSTS_FIRST || order == DNS_HOSTS_ONLY) && finish_from_hosts(l))
        return;
    if (order != DNS_HOSTS_ONLY)
        l->candidates = dns_config_candidates(&l->config, l->name, &l->mem, &l->candidate_count);
    l->first_server = l->config.rotates ? l->resolver->rotation++ : 0;
    query_next_candidate(l);
}

struct dns_lookup *dns_lookup_start(struct dns_resolver *r, str name, enum dns_kind kind,
                                    str known_fqdn, dns_result_fn *on_result, void *owner)
{
    struct dns_lookup *l = mem_new(struct dns_lookup);
    *l = (struct dns_lookup){
        .resolver = r,
        .kind = kind,
        .on_result = on_result,
        .owner = owner,
        .questions = {{.lookup = l, .kind = kind == DNS_ADDR ? DNS_A : kind},
                      {.lookup = l, .kind = DNS_AAAA}},
        .question_count = kind == DNS_ADDR ? 2 : 1,
        .verdict = {.outcome = DNS_NO_SUCH_NAME, .why = "no such host"},
    };
    l->name = arena_str(&l->mem, name);
    l->known_fqdn = arena_str(&l->mem, known_fqdn);
    timer_init(&l->start_timer, on_start, l);
    timer_queue_set(&r->env->timers, &l->start_timer, (mono_ns)uv_hrtime());
    return l;
}

void dns_lookup_cancel(struct dns_lookup *l)
{
    if (!l)
        return;
    timer_queue_cancel(&l->resolver->env->timers, &l->start_timer);
    for (size_t i = 0; i < l->question_count; i++)
        dns_exchange_cancel(l->questions[i].exchange);
    arena_done(&l->mem);
    mem_free(l);
}
