// SPDX-License-Identifier: Apache-2.0
// help.h: `vmalert -help`: the flags by what they are about; those that do nothing come last.
#pragma once
#include "base/flags/flags.h"

void vmalert_help(const struct flags *flags, bool has_colours, struct buf *out);
