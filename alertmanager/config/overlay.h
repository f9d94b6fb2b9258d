// SPDX-License-Identifier: Apache-2.0
// overlay.h: adds the entries of a second file to a loaded configuration.
//
// Fallbacks and options become settings of the receivers, and escalations become routes (route.h).
// Nothing that is set already changes, so no alert loses a receiver or gets another group key. The
// same rule keeps a working entry alive while the file is invalid: the earlier versions of the file
// are applied after it, and fill the gaps. docs/reference/overlay.md describes the file.
//
// Silences are the exception: only those of the newest version that parses count, since a removed
// one must not go on muting.
//
// Files: overlay.c (applying), overlay_yaml.c (the tables, and printing).
#pragma once
#include "alertmanager/config/overlay_silence.h"

#define OVERLAY_ENTRIES_MAX  1000 // in each list of a file
#define OVERLAY_VERSIONS_MAX 8    // the current one included

struct overlay_entry {
    const struct yaml_node *node;
    struct str_list names;
    str pattern;
    struct matchers_conf matchers;
    str receiver;
    struct opt_dur after;
    const struct yaml_node *options; // maps "<kind>_configs" to a mapping of options
};

struct overlay {
    str path;
    uint64_t digest;                            // as from overlay_digest_now
    VEC(str) versions;                          // the texts that were applied, the newest first
    struct config_findings problems;            // errors, and warnings for what matches nothing
    struct config_findings notes;               // silences that are over
    VEC(const struct silence_entry *) silences; // each is part of a struct overlay_silence
    str comment; // the applied entries, which follow the printed configuration
    bool has_current_version, has_earlier_versions;
};

struct overlay_options {
    str path;
    const str *text;               // NULL: the file is read
    const struct overlay *earlier; // the active overlay, or NULL
    const struct err *rejection;   // if set, the file counts as invalid for this reason
    bool only_silences;            // the other lists are skipped
    bool opens_receivers;          // a receiver that config_open would reject is invalid
};

// Sets c->overlay, which lists all that went wrong. `c` was loaded with `load`, and is not in use.
void overlay_apply(struct config *c, const struct config_options *load,
                   const struct overlay_options *opt);

// Returns a configuration that has only the file's silences, for when the main file is invalid.
struct config *overlay_load_silences(str path, const struct config_options *load);

// Returns a number that changes with the file's content. A server calls it in a file task.
uint64_t overlay_digest_now(struct env *env, str path);

// ---- overlay_yaml.c

enum overlay_list { // in the order in which they are applied, and of OVERLAY_YAML's fields
    OVERLAY_RECEIVERS,
    OVERLAY_INTEGRATIONS,
    OVERLAY_FALLBACKS,
    OVERLAY_ESCALATIONS,
    OVERLAY_SILENCES,
    OVERLAY_LIST_COUNT
};

struct overlay_file {
    struct yaml_list lists[OVERLAY_LIST_COUNT]; // config_receiver, overlay_entry, overlay_silence
};

extern const struct yaml_struct OVERLAY_YAML;

// Appends the entries without their secrets, as a comment, which upstream's loader skips.
void overlay_put_comment(struct buf *out, const struct overlay_file *file);
// Appends the text of that comment. Returns false if the printed configuration has none.
bool overlay_read_comment(str printed, struct buf *out);
