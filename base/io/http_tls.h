// SPDX-License-Identifier: Apache-2.0
// http_tls.h: the certificates that a call trusts and presents.
#pragma once
#include "base/env.h"

struct http_file;
struct tls_trust;
struct x509_st;

struct call_tls {                // holds a reference to each
    struct http_file *files[3];  // CA, certificate, key; NULL: not from a file
    struct tls_trust *trust;     // NULL: no TLS, or no verification
    struct x509_st *certificate; // the server's, from the last handshake; NULL: none
};

bool http_tls_load(struct http_call *call);   // reads the files of call->conf; false: call->err
void http_tls_unload(struct http_call *call); // releases them

void http_tls_setup(struct http_call *call); // for one transfer
void http_tls_clear(struct http_call *call); // releases what http_tls_setup took

// Both set call->err.
void http_tls_explain(struct http_call *call);       // the transfer's result is about certificates
bool http_tls_explain_alert(struct http_call *call); // false: the server sent no TLS alert
