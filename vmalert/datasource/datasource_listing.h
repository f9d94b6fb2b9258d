// SPDX-License-Identifier: Apache-2.0
// datasource_listing.h: parses the responses of /api/v1/labels, /api/v1/label/NAME/values and
// /api/v1/metadata.
#pragma once
#include "rules/query/datasource.h"

// Copies up to LISTING_NAMES_MAX names to `mem`. Errors: ERR_SYNTAX; ERR_INVALID if the response
// reports an error.
bool datasource_listing_parse(str body, struct arena *mem, struct query_listing *ret,
                              struct err *err);
