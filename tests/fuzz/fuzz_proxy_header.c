// SPDX-License-Identifier: Apache-2.0
// A PROXY header is rejected with a reason, or gives the source address that it contains.
#include "base/io/http_server/proxy_header.h"
#include "tests/fuzz/script.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t n)
{
    defer(arena_done) struct arena mem = {0};
    struct err err = ERR_INIT;
    struct addr peer = {0};
    if (n < PROXY_HEADER_FIXED_BYTES)
        return 0;
    size_t total =
        proxy_header_bytes(script_copy(str_from(bytes, PROXY_HEADER_FIXED_BYTES), &mem), &err);
    assert(total <= PROXY_HEADER_BYTES_MAX);
    if (total > n)
        return 0;
    str header = script_copy(str_from(bytes, total ? total : PROXY_HEADER_FIXED_BYTES), &mem);
    if (proxy_header_parse(header, &peer, &err))
        assert(memcmp(peer.ip, bytes + PROXY_HEADER_FIXED_BYTES, peer.ip_bytes) == 0);
    else
        assert(err.code != ERR_NONE && peer.ip_bytes == 0);
    return 0;
}
