// SPDX-License-Identifier: Apache-2.0
// vm_regex.h: regular expressions against whole values, as VictoriaMetrics matches them.
//
// The syntax is Go's, anchored at both ends. In a plain match test, '.' also matches a newline.
// When groups are extracted, it does not (upstream: regexutil.PromRegex and regexp.Regexp).
#pragma once
#include "base/text/regex/regex.h"

struct vm_regex {
    struct regex *plain;  // ^(?:pattern)$; with the fast paths of base/text/regex/regex.h
    struct regex *dotall; // the pattern with (?s), used for values that contain a newline
};

// Errors are those of regex_new, first for ^(?:pattern)$ and then for the bare pattern.
bool vm_regex_init(struct vm_regex *r, str pattern, struct err *err);
void vm_regex_done(struct vm_regex *r); // a zeroed one is fine
bool vm_regex_matches(const struct vm_regex *r, str text);
