// SPDX-License-Identifier: Apache-2.0
// smtp_internal.h: the state of an SMTP client, shared by smtp.c (lifecycle and I/O events) and
// smtp_steps.c (the dialogue).
#pragma once
#include "notify/integrations/email/connect.h"
#include "notify/integrations/email/smtp.h"
#include "notify/integrations/email/smtp_reply.h"

// The step whose result the client is waiting for.
enum smtp_state {
    SMTP_CONNECTING,
    SMTP_GREETING,
    SMTP_EHLO,
    SMTP_HELO, // the fallback after EHLO was rejected
    SMTP_STARTTLS,
    SMTP_HANDSHAKE,
    SMTP_EHLO_IN_TLS,
    SMTP_AUTH,
    SMTP_MAIL,
    SMTP_RCPT,
    SMTP_DATA,
    SMTP_BODY,
    SMTP_OVER, // finished; the result is in is_delivered, may_retry and err
};

struct smtp {
    struct smtp_options opt;
    enum smtp_state state;
    struct connecting connecting;
    struct tls *tls;
    struct stream *stream; // NULL before it is open and after it has closed
    bool is_encrypted;
    struct smtp_reader reader;
    struct buf extensions; // the text of the reply to EHLO
    struct smtp_auth auth;
    unsigned auth_rounds;
    struct smtp_mail mail;
    size_t rcpt; // the index of the next recipient
    size_t rejected_rcpt_count, deferred_rcpt_count;
    struct err rejection; // the latest rejection or deferral of a recipient
    struct timer timer;

    struct smtp_result result;
    struct err err;
};

// ---- smtp.c -------------------------------------------------------------------------------------

void smtp_fail(struct smtp *c); // fails with c->err, prefixed with the name of the step
void smtp_fail_plainly(struct smtp *c, bool may_retry); // fails with c->err unchanged
void smtp_succeed(struct smtp *c);

// ---- smtp_steps.c -------------------------------------------------------------------------------

void smtp_say_hello(struct smtp *c, enum smtp_state state); // SMTP_EHLO, _HELO or _EHLO_IN_TLS
// Handles a complete reply. *data is the input that follows it, which is discarded when TLS begins.
void smtp_on_reply(struct smtp *c, const struct smtp_reply *reply, str *data);
bool smtp_make_tls(struct smtp *c); // creates c->tls, or sets c->err
