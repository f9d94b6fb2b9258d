// SPDX-License-Identifier: Apache-2.0
// web_auth.h: access control for vmalert's HTTP server; private to vmalert/web.
#pragma once
#include "vmalert/wiring/vmalert.h"

// Returns whether the request has the credentials that `access` requires. If not, it responds with
// 401, or with 403 if the login is only half configured.
bool web_admit(struct vmalert *v, struct http_exchange *x, enum web_access access);
