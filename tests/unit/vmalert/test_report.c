// SPDX-License-Identifier: Apache-2.0
#include "base/core/hash.h"
#include "base/text/codec/cursor.h"
#include "tests/support/check.h"
#include "vmalert/cluster/report.h"

#define WORKING (REPORT_KNOWN | REPORT_ACTIVE | REPORT_EVALUATED | REPORT_RESPONDED)

static const struct report_group GROUPS[] = {
    {.key = 1, .flags = WORKING | REPORT_TESTED, HEALTH_PARTIAL, .file = 7, .name = 30, 11, 4},
    {.key = 2, .flags = REPORT_KNOWN | REPORT_ACTIVE | REPORT_EVALUATED, .file = 7, .name = 20},
    {.key = 5, .flags = REPORT_KNOWN, HEALTH_GOOD, .file = 8, .name = 20},
};

static void put_sample(enum report_format format, uint64_t known_sum, struct buf *out)
{
    struct report own = {
        .format = REPORT_FORMAT_2, .life = 9, .number = 2, .count = 3, .replicas = 1};
    for (size_t i = 0; i < ARRAY_LEN(GROUPS); i++)
        report_add_group(&own, &GROUPS[i]);
    report_seal(&own);
    buf_clear(out);
    report_put(&own, format, known_sum, out);
    report_done(&own);
}

static void read_sample(enum report_format format, struct report *r)
{
    defer(buf_done) struct buf bytes = {0};
    put_sample(format, r->groups_sum, &bytes);
    assert_true(report_read(r, buf_str(&bytes), NULL));
}

static struct report_group find(const struct report *r, uint64_t key)
{
    size_t at = 0;
    return report_find_group(r, key, &at);
}

// The bytes of docs/internals/wire/members.md: a cluster has members of two releases during a
// rollout.
static void earlier_releases_get_the_first_format(void **state)
{
    (void)state;
    const str groups = S("\1\0\0\0\0\0\0\0\x1b"
                         "\2\0\0\0\0\0\0\0\x0b"
                         "\5\0\0\0\0\0\0\0\x01");
    defer(buf_done) struct buf got = {0};
    defer(buf_done) struct buf want = {0};
    buf_put(&want, S("TCM1\2\3\1\0"));
    buf_put_u64le(&want, 9);
    buf_put_u64le(&want, 0);
    buf_put_u64le(&want, xxh64(groups));
    put_sample(REPORT_FORMAT_1, xxh64(groups), &got);
    check_str(buf_str(&got), buf_str(&want));
    buf_put(&want, groups);
    put_sample(REPORT_FORMAT_1, 0, &got);
    check_str(buf_str(&got), buf_str(&want));
}

static void earlier_releases_see_a_blind_member_as_leaving(void **state)
{
    (void)state;
    struct report own = {.format = REPORT_FORMAT_2, .life = 9};
    report_add_group(&own, &(struct report_group){.key = 1, .flags = REPORT_KNOWN | REPORT_TESTED});
    report_add_group(&own, &GROUPS[2]);
    report_seal(&own);
    for (enum report_format format = REPORT_FORMAT_1; format <= REPORT_FORMAT_2; format++) {
        defer(buf_done) struct buf bytes = {0};
        struct report r = {0};
        report_put(&own, format, 0, &bytes);
        assert_true(report_read(&r, buf_str(&bytes), NULL));
        assert_int_equal(r.is_leaving, format == REPORT_FORMAT_1);
        report_done(&r);
    }
    report_done(&own);
}

static void an_address_may_change_its_format(void **state)
{
    (void)state;
    struct report r = {0};
    for (int round = 0; round < 2; round++) {
        read_sample(REPORT_FORMAT_1, &r);
        assert_int_equal(find(&r, 1).health, HEALTH_GOOD);
        assert_int_equal(find(&r, 2).health, HEALTH_NO_DATASOURCE);
        assert_int_equal(find(&r, 5).flags, REPORT_KNOWN);
        assert_int_equal(report_find_rekeyed(&r, &GROUPS[0], false).flags, 0);
        read_sample(REPORT_FORMAT_2, &r);
        read_sample(REPORT_FORMAT_2, &r); // without the groups
        struct report_group g = find(&r, 1);
        assert_true(g.health == HEALTH_PARTIAL && g.checksum == 11 && g.taken_from == 4);
        assert_int_equal(find(&r, 3).flags, 0);
    }
    report_done(&r);
}

static void a_new_key_is_found_by_name_and_namesakes_by_file(void **state)
{
    (void)state;
    static const struct {
        uint64_t name;
        uint32_t file;
        bool has_namesake;
        uint64_t key; // 0: none
    } CASES[] = {{30, 7, true, 1},  {30, 9, false, 1}, {30, 9, true, 0}, {20, 7, false, 2},
                 {20, 8, false, 5}, {20, 9, false, 0}, {25, 7, false, 0}};
    struct report r = {0};
    read_sample(REPORT_FORMAT_2, &r);
    for (size_t i = 0; i < ARRAY_LEN(CASES); i++) {
        const struct report_group ours = {.name = CASES[i].name, .file = CASES[i].file};
        assert_int_equal(report_find_rekeyed(&r, &ours, CASES[i].has_namesake).key, CASES[i].key);
    }
    report_done(&r);
}

static void a_truncated_report_changes_nothing(void **state)
{
    (void)state;
    defer(buf_done) struct buf bytes = {0};
    struct report r = {0};
    put_sample(REPORT_FORMAT_2, 0, &bytes);
    for (size_t n = 0; n < bytes.n; n++)
        assert_false(report_read(&r, str_from(bytes.p, n), NULL));
    assert_int_equal(r.life, 0);
}

int test_report(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(earlier_releases_get_the_first_format),
        cmocka_unit_test(earlier_releases_see_a_blind_member_as_leaving),
        cmocka_unit_test(an_address_may_change_its_format),
        cmocka_unit_test(a_new_key_is_found_by_name_and_namesakes_by_file),
        cmocka_unit_test(a_truncated_report_changes_nothing),
    };
    return run_group("report", tests);
}
