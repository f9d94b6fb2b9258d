// SPDX-License-Identifier: Apache-2.0
// warning.h: which warnings of a datasource mean that its response is partial.
//
// Thanos, and Prometheus with remote read, respond without a store that fails, and pass on its
// error as a warning. The API has no field that tells these from remarks about the query, so the
// text decides: annotations of the PromQL engine are harmless, and of the rest those count that
// name a failure outside of quotes.
#pragma once
#include "base/core/str.h"

bool warning_reports_missing_data(str warning);
