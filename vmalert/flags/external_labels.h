// SPDX-License-Identifier: Apache-2.0
// external_labels.h: the labels of -external.label.
#pragma once
#include "base/flags/flags.h"
#include "base/model/labels.h"

// Skips empty items. The result is sorted, is allocated in `mem`, and borrows the flag's texts.
bool external_labels_parse(const struct flag_strs *flag, struct arena *mem,
                           const struct label **ret, size_t *ret_count, struct err *err);
