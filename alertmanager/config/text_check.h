// SPDX-License-Identifier: Apache-2.0
// text_check.h: can a templated text be rendered? It is tried with sample alerts, once while they
// fire and once when they are over.
//
// Texts that are good are remembered: receivers that are configured alike cost little.
#pragma once
#include "base/core/err.h"
#include "base/core/map.h"
#include "notify/templates/tpldata.h"

struct tplfuncs_context;

struct text_checker { // zeroed but for the first four
    const struct tplfuncs_context *clock;
    bool are_templates_missing;      // some could not be read: what calls unknown ones is let pass
    size_t texts_max;                // further ones are let pass; 0: any number
    const struct tpl_limits *limits; // of one rendering; NULL: the usual ones

    size_t text_count; // tried
    struct tpldata samples[2];
    struct map good;
    struct arena mem, scratch;
};

void text_checker_done(struct text_checker *c);

enum text_verdict {
    TEXT_IS_GOOD,
    // A function refused what the sample gave it (an index out of range, a number in a label that
    // has none), or a limit was reached: real alerts may do better.
    TEXT_MAY_FAIL,
    TEXT_FAILS, // it does not parse, calls a template that is not there, or misuses the data
};

// *why is the template's own error, "with resolved alerts: " in front where it is about these
// alone.
enum text_verdict text_check(struct text_checker *c, const struct tpl_set *set, str text,
                             struct err *why);
