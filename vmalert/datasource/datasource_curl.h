// SPDX-License-Identifier: Apache-2.0
// datasource_curl.h: formats a datasource request as a curl command, for the web UI.
#pragma once
#include "vmalert/datasource/datasource_request.h"

// Writes curl -X POST -H 'Name: value' 'URL'. Secrets are masked unless `show`.
void buf_put_curl(struct buf *b, str method, str url, const struct http_header *headers,
                  size_t count, bool show);

// Like buf_put_curl, with the request's body and a masked header for the datasource's credentials.
// Modifies the request's headers.
void buf_put_datasource_curl(struct buf *b, const struct http_datasource_options *opt,
                             struct datasource_request *takes);
