// SPDX-License-Identifier: Apache-2.0
// rule_manifest.h: the places of a file that hold `groups`: plain documents, and what is inside
// Kubernetes manifests.
//
//   PrometheusRule, VMRule   the spec
//   ConfigMap                each value of `data` that is a rule file
//   List, …List              each item; so for a document that is a list of manifests
//   any other kind           nothing, as a rendered chart has many; an error if it has spec.groups
#pragma once
#include "rules/file/rule_layout.h"

#define RULE_MANIFEST_NESTING_MAX 8     // lists and ConfigMaps inside each other
#define RULE_MANIFEST_VALUES_MAX  10000 // rule files in the ConfigMaps of one file

struct rule_document {
    const struct yaml_node *node; // what should be a mapping with `groups`
    str scope;                    // "VMRule/namespace/name"; empty outside manifests
    const struct rule_layout *layout;
    // Set if the document is in a quoted or folded value, whose lines are not those of the file:
    // the lines of that value, and the words that lead an error message to it.
    struct rule_lines value_lines;
    str value_place;
};

struct rule_documents {
    struct rule_document *items; // in the order of the file
    size_t count, cap;
};

// Everything lives in mem, and borrows the text. Errors: those of yaml_parse_all, "line 3: …".
bool rule_documents_find(str text, struct arena *mem, struct rule_documents *ret, struct err *err);

// Puts value_place in front of an error that names a line of the document. Returns false.
bool rule_document_locate(const struct rule_document *doc, struct err *err);
