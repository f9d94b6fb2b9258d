// SPDX-License-Identifier: Apache-2.0
// target_url.h: helpers for building the URL of a discovered target.
#pragma once
#include "base/model/label_list.h"

// Splits an *address such as "https://host:1/path" into *scheme, *address and *path. *scheme and
// *path are unchanged if the address lacks that part.
void target_take_apart(str *address, str *scheme, str *path);

// Appends :443 or :80 to an address without a colon. An IPv6 address must already have a port.
str target_with_port(str address, bool is_tls, struct arena *mem);
