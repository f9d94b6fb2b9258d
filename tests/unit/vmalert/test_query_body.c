// SPDX-License-Identifier: Apache-2.0
#include "vmalert/datasource/query_body.h"

#include "tests/support/check.h"
#include "tests/support/test_budget.h"

// Brackets, quotes and the keys of the path also stand where they mean nothing.
#define HEAD                                                                                       \
    "{\"trace\":{\"result\":[{},{},{},{}]},\"a\":\"data\",\"data\" : "                             \
    "{\"x\":[{},{},{},{}],\"result\": ["
#define SERIES "{\"metric\":{\"result\":\"]}\\\"[{\\\\\"},\"value\":[1,\"1\"]}"
#define TAIL   "],\"resultType\":\"vector\"},\"isPartial\":true}"

static void series_beyond_the_limit_are_counted_wherever_the_pieces_end(void **state)
{
    (void)state;
    const str whole = S(HEAD SERIES "," SERIES " , " SERIES TAIL);
    for (size_t step = 1; step <= whole.n; step++) {
        for (uint64_t limit = 0; limit <= 3; limit++) {
            struct query_body b = {.series_max = limit};
            bool is_beyond = limit == 1 || limit == 2;
            for (size_t at = 0; at < whole.n; at += step)
                assert_true(query_body_put(&b, str_slice(whole, at, at + step)));
            assert_int_equal(b.state, is_beyond ? QUERY_BODY_SKIPPED : QUERY_BODY_KEEPING);
            assert_int_equal(b.series_count, limit ? 3 : 0);
            check_str(buf_str(&b.text), is_beyond ? S(HEAD TAIL) : whole);
            buf_done(&b.text);
        }
    }
}

static void counting_has_an_end(void **state)
{
    (void)state;
    struct query_body b = {.series_max = 1};
    assert_true(query_body_put(&b, S(HEAD SERIES "," SERIES)));
    b.received_bytes = QUERY_BODY_COUNTED_BYTES_MAX;
    assert_false(query_body_put(&b, S("," SERIES)));
    assert_int_equal(b.state, QUERY_BODY_UNCOUNTED);
    assert_int_equal(b.series_count, 3);
    buf_done(&b.text);
}

static void bodies_that_grow_together_leave_room_for_a_small_one(void **state)
{
    (void)state;
    static const char PIECE[16 << 10];
    struct test_budget budget;
    struct query_body bodies[8], small = {.quota = {.budget = test_budget_init(&budget, 16 << 20)}};
    for (size_t i = 0; i < ARRAY_LEN(bodies); i++)
        bodies[i] = small;
    for (size_t i = 0; query_body_put(&bodies[i], str_from(PIECE, sizeof(PIECE)));
         i = (i + 1) % ARRAY_LEN(bodies))
        budget.used += sizeof(PIECE);
    assert_in_range(budget.used, 11 << 20, 13 << 20); // 8/9 of the share
    for (int i = 0; i < 32; i++, budget.used += sizeof(PIECE))
        assert_true(query_body_put(&small, str_from(PIECE, sizeof(PIECE))));
    for (size_t i = 0; i < ARRAY_LEN(bodies); i++)
        buf_done(&bodies[i].text);
    buf_done(&small.text);
}

int test_query_body(void);
int test_query_body(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(series_beyond_the_limit_are_counted_wherever_the_pieces_end),
        cmocka_unit_test(counting_has_an_end),
        cmocka_unit_test(bodies_that_grow_together_leave_room_for_a_small_one)};
    return run_group("query_body", tests);
}
