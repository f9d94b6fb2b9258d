// SPDX-License-Identifier: Apache-2.0
// shown_url.h: URLs with their credentials removed, for logs, errors, metrics and the web UI.
#pragma once
#include "base/core/arena.h"
#include "base/core/buf.h"
#include "base/core/err.h"

// Returns true for a header or parameter name that suggests a secret: "X-Api-Key", "access_token".
bool is_secret_name(str name);

// Writes the URL with its password as xxxxx and secret parameters as "secret". A URL without
// secrets is unchanged. A malformed URL loses its query, and all between "://" and its last '@'.
void buf_put_shown_url(struct buf *b, str text);
// Like buf_put_shown_url, but also for a partial URL such as "user:password@host" or
// "/path?token=a". The result is in `mem`.
str shown_target(str text, struct arena *mem);

// For the value of a setting that names a file. A private key, or a URL unless `may_be_url`, is a
// secret that was given by mistake, and paths are shown in errors, metrics and the API. The result
// is then a placeholder, which names no file either. Any other path is returned as it is.
str path_without_secret(str path, bool may_be_url);

// Sets the error for a header line without a colon, hiding what may be its value. Returns false.
bool err_malformed_header(struct err *err, str line);
