// SPDX-License-Identifier: Apache-2.0
// shown_url.h: addresses as logs, errors, metrics and pages show them: without what lets one in.
#pragma once
#include "base/core/arena.h"
#include "base/core/buf.h"
#include "base/core/err.h"

// Does a header or a parameter of that name hold a secret? "X-Api-Key", "authKey", "access_token"
bool is_secret_name(str name);

// The URL with its password as xxxxx and secret parameters as "secret". A text without any stands
// as it is. A malformed URL loses everything between "://" and its last '@'.
void buf_put_shown_url(struct buf *b, str text);
// The same for a URL or a part of one: "user:password@host", "/path?token=a". In mem.
str shown_target(str text, struct arena *mem);

// The error for a header line without a colon, which leaves out what may be its value. False.
bool err_malformed_header(struct err *err, str line);
