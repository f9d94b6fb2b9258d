// SPDX-License-Identifier: Apache-2.0
// json_literal.h: a fast path for the keys of JSON objects that are written in very large numbers.
#pragma once
#include "base/text/json/json_writer.h"

// Like json_put_key, for a literal that needs no escaping. It always writes a comma, so it must not
// be used for an object's first member.
#define json_put_next_key(w, literal)                                                              \
    (buf_put((w)->out, S(",\"" literal "\":")), (w)->needs_comma = false)
