// SPDX-License-Identifier: Apache-2.0
// schema_time.h: parses times as the API's schema does, for the server and for amtool: RFC 3339 and
// some looser forms. The empty string is 1970.
#pragma once
#include "base/text/go/gotime.h"

// Unlike time_ns, the result can reach the year 9999. Only the offset of a zone is kept. The error
// texts are Go's.
bool schema_time_parse(str text, struct gotime *ret, struct err *err);
