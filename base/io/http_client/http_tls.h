// SPDX-License-Identifier: Apache-2.0
// http_tls.h: the certificates that a call trusts and presents.
#pragma once
#include "base/env/env.h"

struct http_file;
struct tls_trust;

struct call_tls {
    struct http_file *files[3]; // references: CA, certificate, key; NULL: not from a file
    struct tls_trust *trust;    // a reference; NULL: no TLS, or no verification
    str host;                   // the host in the URL given to curl: the request's, or server_name
};

bool http_tls_load(struct http_call *call);   // reads call->conf's files; may set call->err
void http_tls_unload(struct http_call *call); // releases the files that http_tls_load read

void http_tls_setup(struct http_call *call); // sets curl's options for a transfer
