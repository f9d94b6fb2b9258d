// SPDX-License-Identifier: Apache-2.0
// httpconf_secrets.h: collects the secrets of an HTTP client configuration, for redaction.
#pragma once
#include "base/model/httpconf.h"
#include "base/text/web/secrets.h"

// Returns the content of a secret's file, or an empty string if it is unknown. The content must
// outlive the set of secrets.
typedef str httpconf_read_fn(void *owner, str file);

// conf may be NULL. Without `read`, secrets in files are left out.
void secrets_add_httpconf(struct secrets *s, const struct httpconf *conf, httpconf_read_fn *read,
                          void *owner);
