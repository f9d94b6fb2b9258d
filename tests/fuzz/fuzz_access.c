// SPDX-License-Identifier: Apache-2.0
// Any bytes as --web.access-file. It is rejected with a reason, or a lookup finds each of its
// names.
#include "alertmanager/config/access/access.h"

static void on_mistake(UNUSED void *owner, const struct err *mistake)
{
    assert(str_starts(err_str(mistake), S("line ")));
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t n)
{
    defer(arena_done) struct arena mem = {0};
    struct err err = ERR_INIT;
    struct access_rules rules;
    if (!access_parse(str_from(bytes, n), &mem, &rules, &err)) {
        assert(err_str(&err).n > 0);
        return 0;
    }
    for (size_t i = 0; i < rules.entry_count; i++) {
        const struct access_entry *entry = &rules.entries[i];
        size_t count;
        const struct access_entry *first = access_find(&rules, entry->kind, entry->name, &count);
        assert(first <= entry && entry < first + count);
    }
    const struct webconf web = {.needs_password = n % 2};
    access_find_unmatchable_names(&rules, on_mistake, NULL);
    access_find_unusable_logins(&rules, &web, on_mistake, NULL);
    if (!access_check_senders(&rules, &web, &err))
        on_mistake(NULL, &err);
    return 0;
}
