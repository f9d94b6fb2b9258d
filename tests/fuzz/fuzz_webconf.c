// SPDX-License-Identifier: Apache-2.0
// Any bytes as --web.config.file. It is rejected with a reason, or each user has a bcrypt hash,
// which the server copies into a buffer of fixed size.
#include "base/model/webconf.h"

#define HASH_BYTES 60

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t n)
{
    defer(arena_done) struct arena mem = {0};
    struct err err = ERR_INIT;
    struct webconf conf;
    if (!webconf_parse(str_from(bytes, n), S("/etc"), &mem, &conf, &err)) {
        assert(err_str(&err).n > 0);
        return 0;
    }
    for (size_t i = 0; i < conf.users.count; i++)
        assert(conf.users.items[i].value.n == HASH_BYTES);
    return 0;
}
