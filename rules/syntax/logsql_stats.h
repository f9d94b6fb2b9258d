// SPDX-License-Identifier: Apache-2.0
// logsql_stats.h: checks whether a LogsQL query can be the expression of a rule.
//
// Such a query must yield numbers: it has a `stats` pipe, and the last one is followed only by
// pipes whose effect on labels and metrics is known. The check looks at pipes, names and brackets,
// not at the full grammar. A doubtful query passes here, and VictoriaLogs rejects it.
#pragma once
#include "base/core/err.h"

#define LOGSQL_TEXT_BYTES_MAX ((size_t)256 << 10)

// Errors: ERR_SYNTAX ("missing `| stats ...` pipe in the query [Q]", …), ERR_LIMIT.
bool logsql_check_stats(str text, struct err *err);
