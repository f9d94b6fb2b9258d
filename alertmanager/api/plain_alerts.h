// SPDX-License-Identifier: Apache-2.0
// plain_alerts.h: a fast one-pass decoder for posted alerts in the form that senders usually write.
//
// It gives up on anything invalid or unusual: keys in another case or repeated, values of another
// type, loose times. api_decode.c then decodes the body again, and reports any error.
#pragma once
#include "alertmanager/api/api.h"

// Gives the same result as api_decode_alerts. Returns false, and leaves `mem` unchanged, if the
// body is not in the usual form.
bool plain_alerts_read(str body, struct arena *mem, struct api_drafts *ret);
