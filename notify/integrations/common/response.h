// SPDX-License-Identifier: Apache-2.0
// response.h: reads strings from a service's JSON response, as strict about types as Go's decoder.
#pragma once
#include "base/text/json/json.h"

// Reads a string member; an absent or null one is empty. Returns false if it has another type.
bool response_text(const json *object, str name, str *ret);
// Reads a member that is a list of strings, and joins them. Returns false if it has another type.
bool response_texts(const json *object, str name, str separator, struct arena *mem, str *ret);
