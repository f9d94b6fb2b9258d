// SPDX-License-Identifier: Apache-2.0
// rule_manifest.h: finds the parts of a file that hold `groups`. They are plain YAML documents, or
// are inside Kubernetes manifests:
//
//   PrometheusRule, VMRule   `spec`
//   ConfigMap                each value of `data` that is a rule file
//   List, …List              each item; likewise for a document that is a list of manifests
//   any other kind           skipped, since a rendered chart has many; an error if it has rules
#pragma once
#include "rules/file/rule_layout.h"

#define RULE_MANIFEST_NESTING_MAX 8     // depth of nested lists and ConfigMaps
#define RULE_MANIFEST_VALUES_MAX  10000 // rule files in the ConfigMaps of one file

struct rule_document {
    const struct yaml_node *node; // expected to be a mapping with `groups`
    str scope;                    // "VMRule/namespace/name"; empty outside manifests
    const struct rule_layout *layout;
    // These are set if the document is the text of a quoted or folded YAML value, so that its line
    // numbers differ from the file's. They are the line range of that value in the file, and a
    // prefix for errors that says where the value is.
    struct rule_lines value_lines;
    str value_place;
};

struct rule_documents {
    struct rule_document *items; // in the order of the file
    size_t count, cap;
};

// The result is allocated in `mem` and borrows `text`. Errors are those of yaml_parse_all, or begin
// with "line N: ".
bool rule_documents_find(str text, struct arena *mem, struct rule_documents *ret, struct err *err);

// Prefixes *err, which names a line of the document, with doc->value_place. Always returns false.
bool rule_document_locate(const struct rule_document *doc, struct err *err);
