// SPDX-License-Identifier: Apache-2.0
// notifier_config.h: the file of -notifier.config: where the Alertmanagers are, how to reach them,
// and how to relabel their alerts.
#pragma once
#include "base/service/discovery/sd.h"
#include "base/service/file_checks.h"
#include "vmalert/notifiers/notifier_target.h"

#define NOTIFIER_CONFIG_BYTES_MAX ((size_t)4 << 20)

// The HTTP client settings for the targets of one section.
struct notifier_client {
    struct httpconf conf;
    struct http_header *headers;
    size_t header_count;
};

// Immutable once prepared. Reference-counted, because requests in flight use it.
struct notifier_config {
    uint32_t refs;
    struct arena mem;
    uint64_t sum;  // a hash of the file's text
    bool is_empty; // the file has no content
    // The file has no targets and no discovery, and does not say so with `[]` or `{}`. A file that
    // is cut before its first target looks like that.
    bool is_unfinished;
    str scheme, path_prefix, checksum;
    dur_ns timeout;
    struct yaml_list sd[SD_KIND_COUNT]; // one section for each kind of discovery
    struct client_auth auth;
    bool follow_redirects; // accepted, without effect
    struct yaml_list relabel_confs, alert_relabel_confs;
    struct relabel *relabel, *alert_relabel; // for targets, and for all alerts
    // Set by notifier_config_load.
    struct notifier_client client;          // for discovered targets
    struct notifier_client *static_clients; // one for each item of sd[SD_STATIC]
};

// Returns a configuration with one reference. Errors: "yaml: unmarshal errors: …", "unknown fields
// in a, b", "failed to parse relabeling config: …".
struct notifier_config *notifier_config_parse(str text, struct err *err);
struct notifier_config *notifier_config_ref(struct notifier_config *c);
void notifier_config_unref(struct notifier_config *c); // NULL is fine

// Reads, parses and prepares the file. Further errors: "error reading config file: …", and those of
// the discovery sections.
struct notifier_config *notifier_config_load(const struct sd_environment *from, str path,
                                             struct err *err);

// Tries the secrets and certificates of a prepared configuration. The caller frees the result.
struct file_checks *notifier_config_try_files(const struct notifier_config *c, struct env *env);

struct notifier_target_rules notifier_config_rules(const struct notifier_config *c);

extern const struct yaml_struct NOTIFIER_CONFIG_YAML; // the file's keys
