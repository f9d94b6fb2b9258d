// SPDX-License-Identifier: Apache-2.0
// datasource_listing.h: responses of /api/v1/labels, /api/v1/label/NAME/values and
// /api/v1/metadata.
#pragma once
#include "rules/query/datasource.h"

// The names are copied to mem, and end at LISTING_NAMES_MAX. Errors: ERR_SYNTAX, ERR_INVALID (the
// response reports an error).
bool datasource_listing_parse(str body, struct arena *mem, struct query_listing *ret,
                              struct err *err);
