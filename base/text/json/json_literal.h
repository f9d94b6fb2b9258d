// SPDX-License-Identifier: Apache-2.0
// json_literal.h: for objects that are written a million times in a row.
#pragma once
#include "base/text/json/json_writer.h"

// As json_put_key, of a literal that needs no escape; not for an object's first member.
#define json_put_next_key(w, literal)                                                              \
    (buf_put((w)->out, S(",\"" literal "\":")), (w)->needs_comma = false)
