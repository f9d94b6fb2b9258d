// SPDX-License-Identifier: Apache-2.0
// advice.h: what to do about an error in a configuration.
//
// The messages are upstream's, and often name a Go type instead of the mistake. The advice is found
// from the message, which never changes, and from the text at the error's place.
#pragma once
#include "base/text/diagnostic.h"
#include "base/text/yaml/yaml_bind.h"

struct config;

// Both set the message and the advice of *d, in `mem`.
void advice_for_syntax(str file_text, const struct yaml_error_place *at, struct arena *mem,
                       const struct err *err, struct diagnostic *d);
// `c` is the configuration as far as it was bound, and `key` is the path of the error's node.
void advice_for_error(const struct config *c, const struct yaml_error *e, str key,
                      struct arena *mem, struct diagnostic *d);

str advice_for_text(str message); // empty if the message itself says what to do
