// SPDX-License-Identifier: Apache-2.0
// help.h: the output of `vmalert -help`: the flags grouped by topic, with the ignored ones last.
#pragma once
#include "base/flags/flags.h"

void vmalert_help(const struct flags *flags, bool has_colours, struct buf *out);
