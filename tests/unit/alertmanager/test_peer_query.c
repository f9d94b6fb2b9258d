// SPDX-License-Identifier: Apache-2.0
// Peer a queries peer b. Requests arrive at once, and the test delivers the response.
#include "alertmanager/api/pages/peer_query.h"
#include "tests/support/check.h"
#include "tests/support/fake_env.h"

struct pair {
    struct fake_env fake;
    struct peer_queries a, b;
    struct arena mem;
    str text, message; // b's response, and the message that carries it
    size_t request_count;
    struct peer_query *query;
    bool is_done;
};

static size_t count_one(UNUSED void *owner)
{
    return 1;
}

static void send_to(void *owner, str peer, str message)
{
    struct pair *p = owner;
    if (peer.n)
        p->message = arena_str(&p->mem, message);
    else
        assert_true(peer_queries_receive(&p->b, S("a"), message, NULL));
}

static void on_request(void *owner, struct peer_request *r)
{
    struct pair *p = owner;
    p->request_count += r->all == &p->b;
    peer_respond(r, r->all == &p->b ? p->text : S("mine"));
}

static void on_done(void *owner)
{
    ((struct pair *)owner)->is_done = true;
}

static void pair_query(struct pair *p, size_t response_bytes)
{
    const struct peer_queries_ops ops = {p, count_one, send_to, on_request};
    *p = (struct pair){0};
    fake_env_init(&p->fake);
    peer_queries_init(&p->a, &p->fake.env, S("a"), &ops);
    peer_queries_init(&p->b, &p->fake.env, S("b"), &ops);
    struct buf text = {.mem = &p->mem};
    buf_put_fill(&text, 'x', response_bytes);
    p->text = buf_str(&text);
    p->query = peer_query_new(&p->a, S("?"), on_done, p);
    fake_env_settle(&p->fake);
    assert_false(p->is_done);
}

static void pair_end(struct pair *p, str wanted)
{
    assert_true(p->is_done);
    check_str(peer_query_response(p->query, S("a")), S("mine"));
    check_str(peer_query_response(p->query, S("b")), wanted);
    peer_query_free(p->query);
    peer_queries_done(&p->a);
    peer_queries_done(&p->b);
    arena_done(&p->mem);
    fake_env_done(&p->fake);
}

static void a_query_ends_with_the_last_response(UNUSED void **state)
{
    const size_t sizes[] = {1, PEER_RESPONSE_BYTES_MAX};
    for (size_t i = 0; i < ARRAY_LEN(sizes); i++) {
        struct pair p;
        pair_query(&p, sizes[i]);
        assert_true(peer_queries_receive(&p.a, S("b"), p.message, NULL));
        assert_true(peer_queries_receive(&p.a, S("b"), p.message, NULL));
        assert_int_equal(p.query->response_count, 2);
        fake_env_settle(&p.fake);
        pair_end(&p, p.text);
    }
}

static void a_request_is_repeated_once(UNUSED void **state)
{
    struct pair p;
    pair_query(&p, 1);
    p.message = S(""); // lost
    fake_env_advance(&p.fake, PEER_QUERY_TIMEOUT / 2);
    assert_true(peer_queries_receive(&p.a, S("b"), p.message, NULL));
    fake_env_advance(&p.fake, PEER_QUERY_TIMEOUT);
    assert_int_equal(p.request_count, 2);
    pair_end(&p, p.text);
}

static void silence_and_floods_are_bounded(UNUSED void **state)
{
    struct pair p;
    pair_query(&p, PEER_RESPONSE_BYTES_MAX + 1);
    fake_env_advance(&p.fake, PEER_QUERY_TIMEOUT);
    assert_int_equal(p.message.n, 0);
    fake_env_advance(&p.fake, DUR_SECONDS(1));
    for (size_t i = 0; i < 1000; i++)
        send_to(&p, S(""), S("\001--------?"));
    assert_int_equal(p.request_count, 2 + PEER_REQUESTS_PER_SECOND);
    pair_end(&p, S(""));
}

int test_peer_query(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_query_ends_with_the_last_response),
        cmocka_unit_test(a_request_is_repeated_once),
        cmocka_unit_test(silence_and_floods_are_bounded),
    };
    return run_group("peer_query", tests);
}
