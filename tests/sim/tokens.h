// SPDX-License-Identifier: Apache-2.0
// tokens.h: the credentials of a simulated vmalert. Each client has its own token, so a mock also
// notices a request with another client's settings.
#pragma once
#include "tests/sim/sim_env.h"
#include "tests/support/check.h"

// `client` is the prefix of its flags, such as "datasource".
#define TOKEN_HEADER(client) "Bearer " client "-token"
#define TOKEN_FLAG(client)   "-" client ".bearerToken=" client "-token"
#define check_token(request, client)                                                               \
    check_str(http_header_find((request)->headers, (request)->header_count, S("Authorization")),   \
              S(TOKEN_HEADER(client)))
