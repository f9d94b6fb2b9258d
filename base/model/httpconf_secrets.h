// SPDX-License-Identifier: Apache-2.0
// httpconf_secrets.h: the secrets that requests with a configuration carry.
#pragma once
#include "base/model/httpconf.h"
#include "base/text/web/secrets.h"

// The content of a secret's file, which must outlive the set; empty: unknown.
typedef str httpconf_read_fn(void *owner, str file);

// conf may be NULL. Without `read`, secrets in files are left out.
void secrets_add_httpconf(struct secrets *s, const struct httpconf *conf, httpconf_read_fn *read,
                          void *owner);
