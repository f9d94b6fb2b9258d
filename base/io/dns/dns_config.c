// SPDX-License-Identifier: Apache-2.0
#define BANNED_ALLOW_IMPURE // reads LOCALDOMAIN and RES_OPTIONS
#include "base/io/dns/dns_config.h"

#include <unistd.h>

#include "base/io/files/files.h"

#define RESOLV_CONF    "/etc/resolv.conf"
#define FILE_BYTES_MAX ((size_t)64 << 20) // large, because a hosts file may be a block list
#define DNS_PORT       53
#define NDOTS_MAX      15
#define TIMEOUT_S_MAX  30 // as in libc
#define ATTEMPTS_MAX   5

static const struct addr LOOPBACKS[] = {{.ip = {127, 0, 0, 1}, .ip_bytes = 4},
                                        {.ip = {[15] = 1}, .ip_bytes = 16}};

// ---- text ----------------------------------------------------------------------------------

static str read_file(struct env_uv *e, str path, struct buf *text)
{
    return files_read(&e->env, path, FILE_BYTES_MAX, text, NULL) ? buf_str(text) : S("");
}

// Consumes a line, and returns it without its comment.
static str take_line(str *rest)
{
    str line, comment;
    str_cut(*rest, '\n', &line, rest);
    str_cut(line, '#', &line, &comment);
    return line;
}

// Consumes a word. Returns an empty string if none is left.
static str take_word(str *rest)
{
    str text = str_trim(*rest);
    size_t n = 0;
    while (n < text.n && !char_is_space(text.p[n]))
        n++;
    *rest = str_skip(text, n);
    return str_slice(text, 0, n);
}

// ---- resolv.conf ---------------------------------------------------------------------------

static uint32_t leading_number(str text, uint32_t min, uint32_t max)
{
    uint32_t number = 0;
    for (size_t i = 0; i < text.n && char_is_digit(text.p[i]) && number < max; i++)
        number = number * 10 + (uint32_t)(text.p[i] - '0');
    return CLAMP(number, min, max);
}

static void parse_options(struct dns_config *c, str words)
{
    for (str word; (word = take_word(&words)).n;) {
        str name, value;
        str_cut(word, ':', &name, &value);
        if (str_eq(name, S("ndots")))
            c->ndots = leading_number(value, 0, NDOTS_MAX);
        else if (str_eq(name, S("timeout")))
            c->timeout = DUR_SECONDS(leading_number(value, 1, TIMEOUT_S_MAX));
        else if (str_eq(name, S("attempts")))
            c->attempts = leading_number(value, 1, ATTEMPTS_MAX);
        else if (str_eq(name, S("rotate")))
            c->rotates = true;
        else if (str_starts(name, S("single-request")))
            c->is_sequential = true;
        else if (str_eq(name, S("use-vc")) || str_eq(name, S("usevc")) || str_eq(name, S("tcp")))
            c->is_tcp_only = true;
    }
}

static void add_server(struct dns_config *c, str ip)
{
    struct addr server;
    if (str_find(ip, '%') != STR_NONE)
        c->needs_libc = true;
    else if (c->server_count < DNS_SERVERS_MAX && addr_parse_ip(ip, &server))
        c->servers[c->server_count++] = addr_normal(server);
}

static void parse_resolv_conf(struct dns_config *c, str text)
{
    while (text.n) {
        str line = take_line(&text), keyword = take_word(&line);
        if (str_eq(keyword, S("nameserver")))
            add_server(c, take_word(&line));
        else if (str_eq(keyword, S("domain")))
            c->search = take_word(&line);
        else if (str_eq(keyword, S("search")))
            c->search = str_trim(line);
        else if (str_eq(keyword, S("options")))
            parse_options(c, line);
    }
}

static str own_domain(struct arena *mem)
{
    char hostname[DNS_NAME_BYTES_MAX + 1] = "";
    str first_label, domain;
    gethostname(hostname, DNS_NAME_BYTES_MAX);
    str_cut(str_c(hostname), '.', &first_label, &domain);
    return arena_str(mem, domain);
}

// ---- nsswitch.conf -------------------------------------------------------------------------

// Parses the sources of the "hosts:" line. Actions such as [NOTFOUND=return] are ignored. If "dns"
// is missing, the first unknown module takes its position.
static void parse_sources(struct dns_config *c, str words)
{
    size_t files_at = 0, dns_at = 0, module_at = 0; // positions from 1; 0: absent
    str word;
    for (size_t at = 1; (word = take_word(&words)).n; at++) {
        bool is_action =
            word.p[0] == '[' || str_ends(word, S("]")) || str_find(word, '=') != STR_NONE;
        if (str_eq(word, S("files")))
            files_at = at;
        else if (str_eq(word, S("dns")))
            dns_at = at;
        else if (!is_action && !module_at)
            module_at = at;
    }
    c->needs_libc |= module_at > 0;
    dns_at = dns_at ? dns_at : module_at;
    if (files_at && dns_at)
        c->order = files_at < dns_at ? DNS_HOSTS_FIRST : DNS_HOSTS_LAST;
    else if (files_at || dns_at)
        c->order = files_at ? DNS_HOSTS_ONLY : DNS_HOSTS_UNUSED;
}

static void parse_nsswitch_conf(struct dns_config *c, str text)
{
    while (text.n) {
        str database, sources;
        str_cut(take_line(&text), ':', &database, &sources);
        if (str_eq(str_trim(database), S("hosts")))
            parse_sources(c, sources);
    }
}

struct dns_config dns_config_read(struct env_uv *e, struct arena *mem)
{
    struct dns_config c = {.ndots = 1, .attempts = 2, .timeout = DUR_SECONDS(5)};
    str path = str_c(e->options.resolv_conf ? e->options.resolv_conf : RESOLV_CONF);
    str directory = str_slice(path, 0, str_find_last(path, '/') + 1);
    parse_resolv_conf(&c, read_file(e, path, &(struct buf){.mem = mem}));
    parse_nsswitch_conf(&c, read_file(e, arena_printf(mem, "%.*snsswitch.conf", STR(directory)),
                                      &(struct buf){.mem = mem}));
    c.hosts_path = arena_printf(mem, "%.*shosts", STR(directory));

    parse_options(&c, str_c(getenv("RES_OPTIONS")));
    str local_domain = str_c(getenv("LOCALDOMAIN"));
    if (local_domain.n)
        c.search = local_domain;
    if (c.search.n == 0)
        c.search = own_domain(mem);
    if (c.server_count == 0) {
        memcpy(c.servers, LOOPBACKS, sizeof(LOOPBACKS));
        c.server_count = ARRAY_LEN(LOOPBACKS);
    }
    for (size_t i = 0; i < c.server_count; i++)
        c.servers[i].port = e->options.dns_port ? e->options.dns_port : DNS_PORT;
    return c;
}

// ---- the search list -----------------------------------------------------------------------

str *dns_config_candidates(const struct dns_config *c, str name, struct arena *mem,
                           size_t *ret_count)
{
    str *names = arena_array(mem, str, c->search.n / 2 + 2);
    if (str_ends(name, S("."))) {
        names[0] = name;
        *ret_count = 1;
        return names;
    }
    size_t dots = 0, count = 0;
    for (size_t i = 0; i < name.n; i++)
        dots += name.p[i] == '.';
    str itself = arena_printf(mem, "%.*s.", STR(name));
    if (dots >= c->ndots)
        names[count++] = itself;
    for (str rest = c->search, domain; (domain = take_word(&rest)).n;) {
        domain = str_trim_right(domain, '.');
        if (domain.n && itself.n + domain.n < DNS_NAME_BYTES_MAX)
            names[count++] = arena_printf(mem, "%.*s%.*s.", STR(itself), STR(domain));
    }
    if (dots < c->ndots)
        names[count++] = itself;
    *ret_count = count;
    return names;
}

// ---- the hosts file ------------------------------------------------------------------------

// Returns the form in which names are compared in the hosts file. "a.b." equals "a.b", but "a."
// differs from "a".
static str hosts_key(str name)
{
    str bare = str_trim_right(name, '.');
    return str_find(bare, '.') == STR_NONE ? name : bare;
}

static bool has_name(str words, str key)
{
    for (str word; (word = take_word(&words)).n;) {
        if (str_eq_nocase(hosts_key(word), key))
            return true;
    }
    return false;
}

static void put_record(struct buf *records, struct addr ip, uint8_t ip_bytes)
{
    struct dns_record record = {.addr = addr_normal(ip)};
    if (ip_bytes == 0 || ip_bytes == record.addr.ip_bytes)
        buf_put(records, str_from(&record, sizeof(record)));
}

struct dns_record *dns_config_hosts(struct env_uv *e, const struct dns_config *c, str name,
                                    uint8_t ip_bytes, struct arena *mem, size_t *ret_count)
{
    defer(buf_done) struct buf text = {0};
    defer(buf_done) struct buf found = {.max = DNS_RECORDS_MAX * sizeof(struct dns_record)};
    for (str rest = read_file(e, c->hosts_path, &text); rest.n;) {
        str line = take_line(&rest), ip_text = take_word(&line);
        struct addr ip;
        if (has_name(line, hosts_key(name)) && addr_parse_ip(ip_text, &ip))
            put_record(&found, ip, ip_bytes);
    }
    if (found.n == 0 && str_eq_nocase(name, S("localhost"))) { // RFC 6761 §6.3
        for (size_t i = 0; i < ARRAY_LEN(LOOPBACKS); i++)
            put_record(&found, LOOPBACKS[i], ip_bytes);
    }
    *ret_count = found.n / sizeof(struct dns_record);
    return found.n ? memcpy(arena_alloc_raw(mem, found.n), found.p, found.n) : NULL;
}
