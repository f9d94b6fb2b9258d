// SPDX-License-Identifier: Apache-2.0
#include "base/io/dns/dns_exchange.h"

#define CARES_NO_DEPRECATED // c-ares 1.18 (Debian 12) lacks the replacement functions
#include <ares.h>
#include <arpa/nameser.h>

#include "base/core/alloc.h"
#include "base/text/codec/cursor.h"

#define UDP_BYTES_MAX 1232 // the EDNS payload size, the same as Go's

#define FLAG_AUTHORITATIVE 0x0400
#define FLAG_RECURSIVE     0x0080
#define RCODE_MASK         0x000f

struct dns_exchange {
    struct env_uv *env;
    struct dns_question question;
    ares_channel channel;
    // The exchange's timeout. The timer also delivers a response, by firing at once, because a
    // c-ares channel cannot be destroyed from its own callback.
    struct timer timer;
    struct dns_response response;
    dns_response_fn *on_response;
    void *owner;
};

static int record_type(enum dns_kind kind)
{
    assert(kind != DNS_HOST && kind != DNS_ADDR);
    return kind == DNS_A      ? ns_t_a
           : kind == DNS_AAAA ? ns_t_aaaa
           : kind == DNS_SRV  ? ns_t_srv
                              : ns_t_mx;
}

static struct dns_response without_records(enum dns_outcome outcome, const char *why)
{
    return (struct dns_response){.outcome = outcome, .why = why};
}

// ---- the message (RFC 1035 §4.1) -----------------------------------------------------------

// Reads a possibly compressed name. If `mem` is NULL, the name is only skipped.
static str read_name(struct cursor *c, str message, struct arena *mem)
{
    char *text = NULL;
    long bytes = 0;
    if (cursor_has(c, 1) && ares_expand_name(c->p, (const unsigned char *)message.p, (int)message.n,
                                             &text, &bytes) != ARES_SUCCESS)
        cursor_fail(c);
    cursor_bytes(c, (size_t)bytes);
    str name = mem ? arena_str(mem, str_c(text)) : S("");
    ares_free_string(text);
    return name;
}

static struct dns_record read_data(struct cursor *c, str message, enum dns_kind kind,
                                   struct arena *mem)
{
    struct dns_record r = {0};
    if (kind == DNS_A || kind == DNS_AAAA) {
        str ip = cursor_bytes(c, kind == DNS_A ? 4 : 16);
        if (ip.n)
            memcpy(r.addr.ip, ip.p, ip.n);
        r.addr.ip_bytes = (uint8_t)ip.n;
        r.addr = addr_normal(r.addr);
        return r;
    }
    r.priority = cursor_u16be(c);
    if (kind == DNS_SRV) {
        r.weight = cursor_u16be(c);
        r.port = cursor_u16be(c);
    }
    r.target = read_name(c, message, mem);
    return r;
}

static struct dns_response read_answers(struct cursor *c, str message, size_t count,
                                        enum dns_kind kind, struct arena *mem)
{
    struct dns_response r = {
        .records = arena_array(mem, struct dns_record, MIN(count, DNS_RECORDS_MAX)),
        .ttl = DUR_MAX,
    };
    for (size_t i = 0; i < count && r.count < DNS_RECORDS_MAX && !c->failed; i++) {
        read_name(c, message, NULL);
        int type = cursor_u16be(c);
        cursor_u16be(c); // class
        dur_ns ttl = DUR_SECONDS(cursor_u32be(c));
        struct cursor data = cursor_from(cursor_bytes(c, cursor_u16be(c)));
        r.ttl = MIN(r.ttl, ttl);
        if (type == record_type(kind) && !c->failed)
            r.records[r.count++] = read_data(&data, message, kind, mem);
        if (data.failed)
            cursor_fail(c);
    }
    return r;
}

struct dns_response dns_response_parse(str message, enum dns_kind kind, struct arena *mem)
{
    struct cursor c = cursor_from(message);
    cursor_u16be(&c); // id
    uint16_t flags = cursor_u16be(&c);
    uint16_t question_count = cursor_u16be(&c);
    uint16_t answer_count = cursor_u16be(&c);
    cursor_u16be(&c); // authorities
    uint16_t additional_count = cursor_u16be(&c);
    if ((flags & RCODE_MASK) == ns_r_nxdomain)
        return without_records(DNS_NO_SUCH_NAME, "no such host");
    if ((flags & RCODE_MASK) != ns_r_noerror)
        return without_records(DNS_FAILED, "server misbehaving");
    for (size_t i = 0; i < question_count && !c.failed; i++) {
        read_name(&c, message, NULL);
        cursor_u32be(&c); // type and class
    }
    struct dns_response r = read_answers(&c, message, answer_count, kind, mem);
    if (c.failed)
        return without_records(DNS_FAILED, "cannot unmarshal DNS message");
    if (!(flags & (FLAG_AUTHORITATIVE | FLAG_RECURSIVE)) && answer_count + additional_count == 0)
        return without_records(DNS_FAILED, "lame referral");
    return r.count ? r : without_records(DNS_NO_RECORDS, "no such host");
}

// ---- c-ares on the loop --------------------------------------------------------------------

static void finish(struct dns_exchange *x, struct dns_response response)
{
    x->response = response;
    timer_queue_set(&x->env->timers, &x->timer, (mono_ns)uv_hrtime());
}

static void on_ares_done(void *owner, int status, UNUSED int timeouts, unsigned char *message,
                         int bytes)
{
    struct dns_exchange *x = owner;
    if (status == ARES_EDESTRUCTION)
        return;
    if (message)
        finish(x, dns_response_parse(str_from(message, (size_t)bytes), x->question.kind,
                                     x->question.mem));
    else if (status == ARES_EBADNAME || status == ARES_ENOTFOUND) // c-ares rejected the name
        finish(x, without_records(DNS_NO_SUCH_NAME, "no such host"));
    else if (status == ARES_ECONNREFUSED)
        finish(x, without_records(DNS_FAILED, "read: connection refused"));
    else
        finish(x, without_records(DNS_FAILED, ares_strerror(status)));
}

static void on_socket(void *owner, int fd, int events)
{
    const struct dns_exchange *x = owner;
    ares_process_fd(x->channel, events & (POLL_READ | POLL_ERROR) ? fd : ARES_SOCKET_BAD,
                    events & (POLL_WRITE | POLL_ERROR) ? fd : ARES_SOCKET_BAD);
}

// Before c-ares closes a socket, it reports it as neither readable nor writable.
static void on_socket_state(void *owner, ares_socket_t fd, int is_readable, int is_writable)
{
    struct dns_exchange *x = owner;
    int events = (is_readable ? POLL_READ : 0) | (is_writable ? POLL_WRITE : 0);
    if (events)
        poll_set(x->env, fd, events, on_socket, x);
    else
        poll_drop(x->env, fd);
}

static int open_channel(struct dns_exchange *x)
{
    const struct dns_question *q = &x->question;
    struct ares_options options = {
        .flags = ARES_FLAG_NOCHECKRESP | ARES_FLAG_EDNS | (q->is_tcp_only ? ARES_FLAG_USEVC : 0),
        .ednspsz = UDP_BYTES_MAX,
        .timeout = (int)(q->timeout / DUR_MS(1)),
        .tries = 1,
        .sock_state_cb = on_socket_state,
        .sock_state_cb_data = x,
        .resolvconf_path = (char[]){"/dev/null"},
    };
    int status =
        ares_init_options(&x->channel, &options,
                          ARES_OPT_FLAGS | ARES_OPT_EDNSPSZ | ARES_OPT_TIMEOUTMS | ARES_OPT_TRIES |
                              ARES_OPT_SOCK_STATE_CB | ARES_OPT_RESOLVCONF);
    if (status != ARES_SUCCESS)
        return status;
    struct ares_addr_port_node server = {.family = q->server.ip_bytes == 4 ? AF_INET : AF_INET6,
                                         .udp_port = q->server.port,
                                         .tcp_port = q->server.port};
    memcpy(&server.addr, q->server.ip, q->server.ip_bytes);
    return ares_set_servers_ports(x->channel, &server);
}

static void on_timer(void *owner)
{
    struct dns_exchange *x = owner;
    struct dns_exchange ended = *x;
    dns_exchange_cancel(x);
    ended.response.server = ended.question.server;
    ended.on_response(ended.owner, &ended.response);
}

struct dns_exchange *dns_exchange_start(struct env_uv *e, const struct dns_question *question,
                                        dns_response_fn *on_response, void *owner)
{
    struct dns_exchange *x = mem_new(struct dns_exchange);
    *x = (struct dns_exchange){.env = e,
                               .question = *question,
                               .response = without_records(DNS_TIMED_OUT, "i/o timeout"),
                               .on_response = on_response,
                               .owner = owner};
    timer_init(&x->timer, on_timer, x);
    timer_queue_set(&e->timers, &x->timer, (mono_ns)uv_hrtime() + question->timeout);
    int status = open_channel(x);
    if (status == ARES_SUCCESS)
        ares_query(x->channel, question->name, ns_c_in, record_type(question->kind), on_ares_done,
                   x);
    else
        finish(x, without_records(DNS_FAILED, ares_strerror(status)));
    return x;
}

void dns_exchange_cancel(struct dns_exchange *x)
{
    if (!x)
        return;
    if (x->channel)
        ares_destroy(x->channel);
    timer_queue_cancel(&x->env->timers, &x->timer);
    mem_free(x);
}
