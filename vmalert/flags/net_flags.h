// SPDX-License-Identifier: Apache-2.0
// net_flags.h: parses addresses and TLS settings in flag values.
#pragma once
#include "base/flags/flags.h"
#include "base/model/tlsconf.h"

bool net_is_ipv6_addr(str s); // such as "[::1]:80"

// Parses a name such as "TLS12", case-insensitively. An empty text selects the default. Errors:
// `unsupported TLS version "x"`.
bool net_parse_tls_version(str text, enum httpconf_tls_version *ret, struct err *err);

// Converts case-insensitive names or numbers ("0xc02f") to canonical names, allocated in `mem`.
// Errors: "unsupported TLS cipher suite name: x".
bool net_parse_cipher_suites(const struct flag_strs *names, struct arena *mem, struct str_list *ret,
                             struct err *err);
