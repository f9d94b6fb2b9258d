// SPDX-License-Identifier: Apache-2.0
// outlets.h: the production implementations of base/env/outlet.h. They need an env from env_uv.h.
#pragma once
#include "base/env/outlet.h"

struct outlet *outlet_lines_open(struct env *env, str path, struct outlet_owner owner);
// Loads librdkafka at run time, so that only installations that use Kafka need it.
struct outlet *outlet_kafka_open(struct env *env, const struct outlet_kafka *conf,
                                 struct outlet_owner owner, struct err *err);
