// SPDX-License-Identifier: Apache-2.0
// datasource_curl.h: a request to the datasource as a command line, for the web UI.
#pragma once
#include "vmalert/datasource/datasource_request.h"

// curl -X POST -H 'Name: value' 'URL'; secrets are masked unless `show`.
void buf_put_curl(struct buf *b, str method, str url, const struct http_header *headers,
                  size_t count, bool show);

// The same with the request's body, and a masked header for the target's credentials.
void buf_put_datasource_curl(struct buf *b, const struct http_datasource_options *opt,
                             struct datasource_request *takes);
