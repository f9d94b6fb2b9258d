// SPDX-License-Identifier: Apache-2.0
// shown_url.h: URLs with their credentials removed, for logs, errors, metrics and the web UI.
#pragma once
#include "base/core/arena.h"
#include "base/core/buf.h"
#include "base/core/err.h"

struct url;

// Returns true for a header or parameter name that suggests a secret: "X-Api-Key", "access_token".
bool is_secret_name(str name);

// Writes the URL with its password as xxxxx and secret parameters as "secret". A URL without
// secrets is unchanged. A malformed URL loses its query, and all between "://" and its last '@'.
void buf_put_shown_url(struct buf *b, str text);
// Like buf_put_shown_url, but also for a partial URL such as "user:password@host" or
// "/path?token=a". The result is in `mem`.
str shown_target(str text, struct arena *mem);

// For a URL that was made from the value of a hidden flag, by adding to its path and query. Like
// buf_put_shown_url, but the flag's own path and parameters become <secret>, and a user name
// without a password becomes xxxxx. With the flag "http://a/key?b=c", "http://a/key/api?b=c&d=e"
// is written as "http://a/<secret>/api?d=e&<secret>".
void buf_put_hidden_url(struct buf *b, str url, str flag_value);
// Like buf_put_hidden_url, for a flag that may be repeated. If something is hidden, it appends
// "#2" for index 1, and so on, so that two targets on one host keep different names.
void buf_put_hidden_url_at(struct buf *b, str url, str flag_value, size_t index);
// Like url_parse, for the value of a hidden flag. The error shows neither the path nor the query.
bool url_parse_hidden(str text, struct arena *mem, struct url *ret, struct err *err);

// For the value of a setting that names a file. A private key, or a URL unless `may_be_url`, is a
// secret that was given by mistake, and paths are shown in errors, metrics and the API. The result
// is then a placeholder, which names no file either. Any other path is returned as it is.
str path_without_secret(str path, bool may_be_url);

// Sets the error for a header line without a colon, hiding what may be its value. Returns false.
bool err_malformed_header(struct err *err, str line);
