// SPDX-License-Identifier: Apache-2.0
// relabel.h: VictoriaMetrics' relabeling: rules that rewrite, keep or drop label sets.
//
// Rules are read from YAML (relabel_configs), checked and compiled once, and then applied to many
// label sets: outgoing alerts or discovered targets. Compiled rules are immutable. An empty list
// compiles to NULL, which relabel_apply accepts.
#pragma once
#include "base/model/label_list.h"
#include "base/text/yaml/yaml_bind.h"

#define RELABEL_RULES_MAX ((size_t)10000)

// ---- configuration ------------------------------------------------------------------------------

struct relabel_text { // a string that distinguishes absent from empty
    bool is_given;
    str text;
};

struct relabel_if { // the `if` selectors; one must match, unless there are none
    bool is_given;
    struct str_list texts;
};

struct relabel_conf {
    struct relabel_if when;
    str action; // case-insensitive; the default is replace
    struct str_list source_labels;
    struct relabel_text separator;
    str target_label;
    struct relabel_text regex; // a list is joined with |
    uint64_t modulus;
    struct relabel_text replacement;
    str match;                  // only for action graphite
    struct yaml_str_map labels; // only for action graphite
};

// The YAML table of one rule. For a list, use YAML_T_LIST. Rules are printed in canonical form.
extern const struct yaml_struct RELABEL_CONF_YAML;

// The binders and printers of the `regex` and `if` fields, for other filters and for tests.
yaml_bind_fn relabel_bind_regex; // struct relabel_text
yaml_bind_fn relabel_bind_if;    // struct relabel_if
void relabel_print_regex(struct yaml_printer *p, const void *from);

// ---- rules --------------------------------------------------------------------------------------

struct relabel;

// Compiles `confs`, a list of struct relabel_conf that is not needed afterwards. *ret is NULL for
// an empty list. Errors: ERR_LIMIT, or a text such as "error when parsing `relabel_config` #2:
// missing `target_label` for `action=replace`".
bool relabel_new(const struct yaml_list *confs, struct relabel **ret, struct err *err);
void relabel_free(struct relabel *r); // NULL is fine
size_t relabel_count(const struct relabel *r);

// Rewrites the labels in place; an empty result means that the set was dropped. New strings are
// allocated in labels->mem. Labels with an empty name or value are removed, even if r is NULL.
void relabel_apply(const struct relabel *r, struct label_list *labels);

// ---- helpers ------------------------------------------------------------------------------------

// Returns true for a match-all expression, which counts as absent: ".*", "(.*)", "^.*$" …
bool relabel_regex_is_default(str expr);
// Writes `replacement` with each {{name}} replaced by that label's value.
void buf_put_label_references(struct buf *b, str replacement, const struct label_list *labels);
