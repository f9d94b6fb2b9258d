// SPDX-License-Identifier: Apache-2.0
// sd_groups.h: lists of targets as other programs write them for Prometheus, in files or as
// answers: [{"targets": ["host:9093"], "labels": {"zone": "a"}}].
#pragma once
#include "base/service/discovery/sd.h"

// JSON or YAML. Each target gets `origin` as one more label. Replaces *targets, or leaves them
// alone. Errors: ERR_SYNTAX, ERR_LIMIT (SD_TARGETS_MAX, SD_GROUP_LABELS_MAX).
bool sd_groups_parse(str text, struct label origin, struct sd_targets *targets, struct err *err);

#define SD_GROUP_LABELS_MAX ((size_t)256)

extern const struct yaml_struct SD_GROUP_YAML; // a group's keys
