// SPDX-License-Identifier: Apache-2.0
// email.h: sends a mail with a text and an HTML part over SMTP.
//
// With OAuth2, an attempt first gets a token, which is cached until shortly before it expires, and
// authenticates with XOAUTH2.
//
// If the server defers a recipient with a 4xx, as for a full mailbox, the others get the mail once,
// and the fallback is not notified. The deferred recipient is retried alone, also after a restart
// or by another peer, and gets one mail about all that it has missed. A resolved alert is kept for
// that mail for --data.retention, or for an hour without send_resolved.
//
// White space, line breaks and commas around an address list are ignored. SMTPUTF8 is used where an
// address needs it. Everything is rendered before MAIL, and the Message-Id ends in the sender's
// domain.
#pragma once
#include "base/text/yaml/yaml_types.h"
#include "notify/integrations/common/integrations.h"

struct httpconf;
struct oauth2_conf;
struct tlsconf;

#define EMAIL_BYTES_MAX        ((size_t)64 << 20) // a larger message is not sent
#define EMAIL_SECRET_BYTES_MAX ((size_t)64 << 10) // for a file with a password or secret

// upstream: config.EmailConfig, with the values that it inherits from `global`.
struct email_conf {
    struct integration_conf base;
    str to, from; // lists of addresses; templated
    str hello;
    struct host_port smarthost;
    str auth_username, auth_identity;
    str auth_password, auth_password_file; // if both are set, the file wins
    str auth_secret, auth_secret_file;
    // Tocsin only; used instead of a password or secret; NULL: none.
    struct oauth2_conf *auth_oauth2;
    const struct httpconf *oauth2; // compiled from auth_oauth2
    struct yaml_str_map headers; // canonical names, templated values; includes Subject, To and From
    str html, text;              // templated; empty: no such part
    struct opt_bool require_tls; // always set after loading
    struct opt_bool force_implicit_tls; // if not set, it is on for port 465
    struct {
        bool is_enabled;
        str by_date; // "none", "daily"
    } threading;
    // The integration's or the global tls_config. Relative paths start at the working directory.
    const struct tlsconf *tls;
};

extern const struct integration_ops EMAIL_OPS;
