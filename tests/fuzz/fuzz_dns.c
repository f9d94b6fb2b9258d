// SPDX-License-Identifier: Apache-2.0
// The input is a name server's response to each kind of query, and the content of resolv.conf,
// nsswitch.conf and the hosts file. The results keep within the limits of dns_config.h.
#include "base/io/dns/dns_exchange.h"

static str file_content;

// The linker puts this in the place of files_read.
bool __wrap_files_read(UNUSED struct env *env, UNUSED str path, UNUSED size_t bytes_max,
                       struct buf *out, UNUSED struct err *err)
{
    buf_put(out, file_content);
    return true;
}

static void read_response(str message, enum dns_kind kind, struct arena *mem)
{
    struct dns_response r = dns_response_parse(message, kind, mem);
    assert(r.outcome == DNS_ANSWERED ? r.count > 0 && r.ttl >= 0 : r.count == 0 && r.why);
    assert(r.count <= DNS_RECORDS_MAX);
    for (size_t i = 0; i < r.count && (kind == DNS_A || kind == DNS_AAAA); i++)
        assert(r.records[i].addr.ip_bytes == 4 || r.records[i].addr.ip_bytes == 16);
}

static void read_files(str name, struct arena *mem)
{
    static struct env_uv env;
    struct dns_config c = dns_config_read(&env, mem);
    assert(c.server_count >= 1 && c.server_count <= DNS_SERVERS_MAX);
    assert(c.attempts >= 1 && c.timeout > 0);
    size_t count = 0;
    const str *names = dns_config_candidates(&c, name, mem, &count);
    assert(count >= 1);
    for (size_t i = 0; i < count; i++)
        assert(str_starts(names[i], name) && names[i].n <= DNS_NAME_BYTES_MAX);
    dns_config_hosts(&env, &c, name, 0, mem, &count);
    assert(count <= DNS_RECORDS_MAX);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t n)
{
    static const enum dns_kind KINDS[] = {DNS_A, DNS_AAAA, DNS_SRV, DNS_MX};
    static const char *const NAMES[] = {"am", "am.test", "am.test.", "localhost"};
    defer(arena_done) struct arena mem = {0};
    file_content = str_from(bytes, n);
    for (size_t i = 0; i < ARRAY_LEN(KINDS); i++)
        read_response(file_content, KINDS[i], &mem);
    for (size_t i = 0; i < ARRAY_LEN(NAMES); i++)
        read_files(str_c(NAMES[i]), &mem);
    return 0;
}
