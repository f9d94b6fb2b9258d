// SPDX-License-Identifier: Apache-2.0
// input_series.h: parses the notation for input samples in rule unit tests, such as "1+1x3 _ -4
// stale".
#pragma once
#include "base/core/arena.h"
#include "base/core/err.h"
#include "base/model/label_list.h"

#define INPUT_VALUES_MAX 1000000 // per series

struct input_value {
    double value; // "stale" is stored as the staleness marker NaN.
    bool is_omitted;
};

struct input_values {
    struct input_value *items; // in the arena
    size_t count, cap;
};

// Errors: "values cannot be an empty string", "stale metric doesn't support operations",
// "unsupported input …", the errors of Go's number parsers, and ERR_LIMIT.
bool input_values_parse(str text, struct arena *mem, struct input_values *ret, struct err *err);

// Parses a series and its values. The labels are written as a selector without `or`; its matching
// operators are ignored.
// Errors: "failed to parse series …", "failed to parse input series value …", "got invalid input
// series …".
bool input_series_parse(str series, str values, struct arena *mem, struct label_list *ret_labels,
                        struct input_values *ret_values, struct err *err);
