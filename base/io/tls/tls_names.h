// SPDX-License-Identifier: Apache-2.0
// tls_names.h: the names in a certificate; a part of tls_policy.h. Thread: any.
#pragma once
#include <openssl/x509v3.h>

#include "base/core/buf.h"
#include "base/core/err.h"

enum tls_name_match { TLS_NAME_NONE, TLS_NAME_SAN, TLS_NAME_COMMON };

// Returns where the certificate has `name`, a DNS name or an IP address. For TLS_NAME_NONE, `err`
// lists the names that it does have.
enum tls_name_match tls_names_match(const X509 *certificate, str name, bool accepts_legacy,
                                    struct err *err);

// Returns true if a CA's name constraints allow the host name that is being verified. Checking only
// the SANs would let a certificate reach a forbidden host through a wildcard, a trailing dot or a
// common name.
bool tls_names_is_permitted(const NAME_CONSTRAINTS *constraints, str name,
                            enum tls_name_match match);

// Is a DNS, IP, e-mail or URI SAN exactly one of `allowed`?
bool tls_names_has_any(const X509 *certificate, const str *allowed, size_t count);

// Appends the common name, or else the first SAN.
void tls_names_put_holder(const X509 *certificate, struct buf *out);
