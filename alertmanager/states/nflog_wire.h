// SPDX-License-Identifier: Apache-2.0
// nflog_wire.h: the protobuf encoding of notification log entries.
#pragma once
#include "alertmanager/states/nflog.h"

// Decodes a MeshEntry into one heap block, which includes a copy of the record; free it with
// mem_free. `now` caps notified_at. The result does not refer to `scratch`.
// Errors (NULL): ERR_SYNTAX "invalid state" (no entry or no receiver) or "malformed …", ERR_LIMIT.
struct nflog_entry *nflog_entry_decode(str record, time_ns now, struct arena *scratch,
                                       struct err *err);

// Appends the MeshEntry for a local write. Error: ERR_LIMIT.
bool nflog_write_encode(const struct nflog_write *w, time_ns timestamp, time_ns expires_at,
                        struct arena *scratch, struct buf *out, struct err *err);
