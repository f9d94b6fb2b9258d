// SPDX-License-Identifier: Apache-2.0
// regex_pieces.h: what the text of a pattern says about the texts that it matches as a whole.
//
// libre2's C++ interface does not offer its syntax tree, so both functions read the pattern
// themselves. It must be one that regex_new has accepted.
#pragma once
#include "base/core/containers/vec.h"
#include "base/text/regex/regex.h"

#define REGEX_EXAMPLES_MAX 512

struct regex_texts {
    VEC_MEMBERS(str);
};

// Returns non-empty texts, one of which every match begins with. For "Kube(CPU|Pod).*|NodeDown"
// they are "KubeCPU", "NodeDown" and "KubePod". Returns none if that is not known, as for ".*Down".
struct regex_texts regex_prefixes(str pattern, struct arena *mem);

// Returns distinct texts that `compiled`, which is the pattern with REGEX_WHOLE, matches. They use
// each alternative, each member of a class, and each repeated part up to twice. For "db[12]|web.?"
// they are "db1", "web", "webx" and "db2". An unusual pattern may get none.
struct regex_texts regex_examples(str pattern, const struct regex *compiled, struct arena *mem);
