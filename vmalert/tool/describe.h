// SPDX-License-Identifier: Apache-2.0
// describe.h: the manual page and the shell completion of vmalert-tool, made from its commands'
// flags.
#pragma once
#include "base/flags/flags.h"

// Writes what a switch such as --help-man or --completion-script-bash asks for. Returns false if
// `arg` is no such switch. `of_unittest` has the flags of the command unittest.
bool describe_tool(const struct flags *of_unittest, str arg, struct buf *out);
