// SPDX-License-Identifier: Apache-2.0
// relabel_internal.h: a compiled rule, built by relabel_rule.c and applied by relabel.c.
#pragma once
#include "base/model/graphite.h"
#include "base/model/relabel.h"
#include "base/model/selector.h"

enum relabel_action {
    RELABEL_DROP,
    RELABEL_DROP_IF_CONTAINS,
    RELABEL_DROP_IF_EQUAL,
    RELABEL_DROP_METRICS, // a drop by __name__
    RELABEL_DROPEQUAL,
    RELABEL_GRAPHITE,
    RELABEL_HASHMOD,
    RELABEL_KEEP,
    RELABEL_KEEP_IF_CONTAINS,
    RELABEL_KEEP_IF_EQUAL,
    RELABEL_KEEP_METRICS, // a keep by __name__
    RELABEL_KEEPEQUAL,
    RELABEL_LABELDROP,
    RELABEL_LABELKEEP,
    RELABEL_LABELMAP,
    RELABEL_LABELMAP_ALL,
    RELABEL_LOWERCASE,
    RELABEL_REPLACE,
    RELABEL_REPLACE_ALL,
    RELABEL_UPPERCASE,
    RELABEL_ACTIONS,
};

struct relabel_rule {
    enum relabel_action action;
    struct selector *selectors; // the `if` selectors; one must match, unless there are none
    size_t selector_count;
    str *sources;
    size_t source_count;
    str separator, target, replacement;
    uint64_t modulus;

    bool regex_is_default;  // matches everything; `whole` is then ^(?:(.*))$
    bool target_expands;    // `target` contains a $
    bool replacement_reads; // `replacement` contains a {{label}} reference
    bool replacement_expands;
    struct vm_regex whole;
    struct regex *search; // unanchored, for replace_all and labelmap_all

    // A fast path for labelmap: with the regex prefix(.*) or prefix(.+) and the replacement $1, the
    // rule only removes the prefix from a name.
    bool is_cut;
    str cut_prefix;
    size_t cut_rest_bytes_min;

    str match;                  // only for action graphite
    struct yaml_str_map labels; // only for action graphite: label name → template
};

struct relabel {
    struct arena mem;
    struct relabel_rule *rules;
    size_t count;
};
