// SPDX-License-Identifier: Apache-2.0
// ack_link.h: the link that acknowledges the episodes which one notification lists as firing.
//
//   <external URL>/?ack=<token>
//
//   token     hexadecimal digits of: made_at[6], then one episode or the ID of a list
//   episode   fingerprint[8] startsAt[6]
//   list      episodes, sorted; its ID[8] is the xxHash64 of their bytes
//
// Numbers are big-endian, and times are Unix milliseconds. No short text can name hundreds of
// episodes exactly, so a list goes to notify_context.keep_ack_list, and any peer can look it up.
// The token is a query parameter because login proxies drop the fragment of a URL. It is no secret,
// and grants nothing.
#pragma once
#include "notify/notify.h"

#define ACK_LINK_TOKEN_BYTES_MAX 40

// A link that is made when it is first used. Set the first three members, and zero the rest.
struct ack_link {
    const struct notify_context *context;
    const struct notify_alert *alerts;
    size_t alert_count;
    bool is_made;
    uint8_t token_bytes;
    char token[ACK_LINK_TOKEN_BYTES_MAX];
};

str ack_link_token(struct ack_link *link); // borrowed from the link; empty if no alert fires

struct ack_link_scope { // what a token covers
    time_ns made_at;
    str episodes; // decoded; empty if the list is unknown
};

// Returns the list with this ID as keep_ack_list got it, or an empty string.
typedef str ack_link_find_fn(void *owner, str id);

// Reads a token. The result is allocated in `mem`, and has no episodes if the token is malformed.
struct ack_link_scope ack_link_read(str token, ack_link_find_fn *find, void *owner,
                                    struct arena *mem);
size_t ack_link_count(const struct ack_link_scope *scope);
// Returns false if the scope has no episode of this alert. *ret_starts_at is in whole milliseconds.
bool ack_link_find(const struct ack_link_scope *scope, uint64_t fingerprint,
                   time_ns *ret_starts_at);
