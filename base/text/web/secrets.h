// SPDX-License-Identifier: Apache-2.0
// secrets.h: masks the secrets of a request in text that a server sent back.
//
// Error pages and SMTP replies often repeat what they were sent. A secret is found as it is,
// percent-encoded, JSON- or HTML-escaped (up to three layers), inside base64, and cut short after
// its first 16 bytes. Whatever follows "Bearer" or "Basic" and looks random is masked too. A secret
// of 4 to 7 bytes counts only as a whole word, and a shorter one not at all.
//
// Cost: adding only records the text. Masking does the work, and is for failures.
#pragma once
#include "base/core/arena.h"
#include "base/core/buf.h"
#include "base/core/err.h"

#define SECRETS_MASK           "<secret>"
#define SECRETS_SCAN_BYTES_MAX ((size_t)64 << 10) // of a text; no error shows more

// Starts as {.items.mem = mem}. Everything lives in that arena; added texts are borrowed.
struct secrets {
    struct buf items;
};

// A password, token or key. Of an http or https URL, everything but the host is secret.
void secrets_add(struct secrets *s, str text);
// A URL that may be shown: its user info, and its parameters with names such as "token".
void secrets_add_credentials(struct secrets *s, str url);
void secrets_add_form(struct secrets *s, str form); // the same parameters of "a=1&b=2"
// Any header of a request; standard ones such as Content-Type are ignored.
void secrets_add_header(struct secrets *s, str name, str value);

bool secrets_has(const struct secrets *s, str text); // exactly this text was added

str secrets_mask(const struct secrets *s, str text); // `text` itself if it holds no secret
void secrets_mask_err(const struct secrets *s, struct err *err);
