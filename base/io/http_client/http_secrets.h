// SPDX-License-Identifier: Apache-2.0
// http_secrets.h: keeps a call's credentials out of what its owner may log or show.
#pragma once
#include "base/env/env.h"

// Masks them in call->err and, unless the status is 2xx, in the body and the Location header. The
// body of a successful response is data and stays as it is.
void http_secrets_mask(struct http_call *call);
