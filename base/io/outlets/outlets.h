// SPDX-License-Identifier: Apache-2.0
// outlets.h: the real world behind base/env/outlet.h, for an environment of env_uv.h.
#pragma once
#include "base/env/outlet.h"

struct outlet *outlet_lines_open(struct env *env, str path, struct outlet_owner owner);
// Loads librdkafka, so that only those who use Kafka need it, and pay for it.
struct outlet *outlet_kafka_open(struct env *env, const struct outlet_kafka *conf,
                                 struct outlet_owner owner, struct err *err);
