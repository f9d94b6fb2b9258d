// SPDX-License-Identifier: Apache-2.0
// findings.h: what the offline checks (rules/lint/lint.h) find in the loaded rules, as JSON.
//
// A worker runs the checks when somebody first asks after a start or a reload, so a vmalert whose
// web UI nobody opens spends nothing on them.
//
// Thread: core. Memory: the JSON of at most FINDINGS_MAX findings.
#pragma once
#include "base/core/list.h"
#include "rules/group/group.h"
#include "rules/lint/lint.h"

#define FINDINGS_MAX 10000 // errors are kept first

struct findings_job;

struct findings_entry {
    uint64_t group_id, rule_id;
    size_t begin, end; // of its object in `json`
};

struct findings_report {
    struct buf json;
    struct buf entries; // struct findings_entry, in the order of groups and rules
    size_t omitted_count;
};

struct findings_request {
    struct list link;
    uint64_t version; // of the rules when it was made
    // The request has left the queue. The report is borrowed during the call.
    void (*on_report)(struct findings_request *request, const struct findings_report *report);
};

struct findings {
    const struct rule_template_env *templates;
    struct group *const *groups;
    size_t group_count;
    uint64_t version;

    struct findings_report report;
    bool has_report;          // of this version
    struct findings_job *job; // under way, or NULL
    struct list requests;     // that wait, the oldest first
};

void findings_init(struct findings *f, const struct rule_template_env *templates);
// Without requests, and after findings_retire_templates for the active templates.
void findings_done(struct findings *f);

// After every change of the rules, their comments or the templates. Borrows the array until then.
void findings_set_groups(struct findings *f, struct group *const *groups, size_t count);
// Frees a set of templates, as soon as no worker reads it. NULL is fine.
void findings_retire_templates(struct findings *f, struct tpl_set *takes);

// Calls back with a report on the rules of now, or on later ones; at once if there is one.
// list_remove(&request->link) cancels it.
void findings_request(struct findings *f, struct findings_request *request);

// One object: the finding, the IDs of its group and rule, and the rule's first line.
void findings_put_json(struct json_writer *w, const struct lint_finding *finding);
