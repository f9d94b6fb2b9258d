// SPDX-License-Identifier: Apache-2.0
// Each line is a peer's one-byte name and its message. A query ends in time, with bounded
// responses.
#include "alertmanager/api/pages/peer_query.h"
#include "tests/support/fake_env.h"

static size_t count_peers(UNUSED void *owner)
{
    return 2;
}

static void send_to(UNUSED void *owner, UNUSED str peer, str message)
{
    assert(message.n <= 9 + PEER_RESPONSE_BYTES_MAX);
}

static void echo(UNUSED void *owner, struct peer_request *r)
{
    peer_respond(r, r->text);
}

static void on_done(void *owner)
{
    struct peer_query **q = owner;
    assert((*q)->response_count <= PEER_RESPONSES_MAX);
    assert(peer_query_response(*q, S("b")).n <= PEER_RESPONSE_BYTES_MAX);
    peer_query_free(take(q));
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t n)
{
    struct fake_env fake;
    struct peer_queries all;
    fake_env_init(&fake);
    peer_queries_init(&all, &fake.env, S("a"),
                      &(struct peer_queries_ops){NULL, count_peers, send_to, echo});
    struct peer_query *query = peer_query_new(&all, S("?"), on_done, &query);
    query->id = 0x2d2d2d2d2d2d2d2d; // as in the corpus
    for (str rest = str_from(bytes, n), line; rest.n;) {
        str_cut(rest, '\n', &line, &rest);
        peer_queries_receive(&all, str_slice(line, 0, 1), str_skip(line, 1), NULL);
    }
    fake_env_advance(&fake, PEER_QUERY_TIMEOUT);
    assert(!query);
    peer_queries_done(&all);
    fake_env_done(&fake);
    return 0;
}
