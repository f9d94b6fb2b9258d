// SPDX-License-Identifier: Apache-2.0
// http_secrets.h: removes a call's credentials from results that the caller may log or display.
#pragma once
#include "base/env/env.h"

// Masks the credentials in call->err and, unless the status is 2xx, in the body and the Location
// header. The body of a successful response is data and is not changed.
void http_secrets_mask(struct http_call *call);
