// SPDX-License-Identifier: Apache-2.0
// http_header.h: a header of an HTTP request or response.
#pragma once
#include "base/core/str.h"

struct http_header {
    str name, value;
};

str http_header_find(const struct http_header *headers, size_t count, str name); // any case
// Removes every header of that name, in any case. Returns the new count.
size_t http_header_drop(struct http_header *headers, size_t count, str name);
