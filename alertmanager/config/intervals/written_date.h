// SPDX-License-Identifier: Apache-2.0
// written_date.h: a date as people type it, with an optional time and offset.
//
//   2027-03-01    2027/3/1 9:30    2027-03-01 22:00 UTC    2027-03-01T22:00:00.000+01:00
//
// The year comes first, since 01/03/2027 has two meanings. It lies between 2000 and 2199.
#pragma once
#include "alertmanager/config/intervals/timeinterval.h"

enum default_hour { START_OF_DAY = 0, END_OF_DAY = 24 }; // for a date without a time

// `zone` applies unless the text has an offset. A time that a change of the clocks repeats is its
// first instance, and one that it skips is read with the offset from before. Errors: ERR_SYNTAX.
bool written_date_parse(str text, enum default_hour hour, const struct time_zone *zone,
                        struct env *env, time_ns *ret, struct err *err);
