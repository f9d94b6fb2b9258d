// SPDX-License-Identifier: Apache-2.0
// The label analysis is sound: for random expressions and data, every series that the engine
// computes fits the shapes. LINT_FLOW_ROUNDS sets the number of expressions.
#define BANNED_ALLOW_IMPURE
#include <inttypes.h>

#include "tests/support/check.h"
#include "tests/support/flow_oracle.h"

#define ROUNDS 6000
#define STORES 16

// In a pattern, a capital letter behind "$" stands for one of the patterns of that class.
static const char *const LEAVES[] = {
    "$S",
    "$S",
    "$S",
    "$S",
    "1",
    "time()",
    "vector(1)",
    "hour()",
    "rate($S[5m])",
    "absent($S)",
    "absent_over_time($S[5m])",
    "absent($S offset 1m)",
    "absent_over_time($S[5m:1m])",
    "rollup($S[5m])",
    "count_values_over_time(\"$L\", $S[5m])",
    "histogram_over_time($S[5m])",
    "quantiles_over_time(\"$L\", 0.5, $S[5m])",
    "aggr_over_time(\"min_over_time\", $S[5m])",
};
static const char *const EXPRS[] = {
    "($E) $O ($E)",
    "($E) $O ($E)",
    "($E) $O $M ($E)",
    "($E) $O $M ($E)",
    "($E) * $M $J ($E)",
    "($E) >= $M $J ($E)",
    "(($E) + $M ($E)) keep_metric_names",
    "($E) + fill(0) ($E)",
    "$A($E) $G",
    "$A($E) $G",
    "$A($E, $E) $G",
    "topk(2, $E) $G",
    "topk_max(1, $E, \"$L\") $G",
    "count_values(\"$L\", $E) $G",
    "quantiles(\"$L\", 0.5, $E) $G",
    "quantile(0.5, $E) $G",
    "label_set($E, \"$L\", \"$V\")",
    "label_del($E, \"$L\")",
    "label_keep($E, \"$L\", \"$L\")",
    "label_copy($E, \"$L\", \"$L\")",
    "label_move($E, \"$L\", \"$L\", \"$L\", \"$L\")",
    "label_replace($E, \"$L\", \"$V\", \"$L\", \"$R\")",
    "label_replace($E, \"$L\", \"$V\", \"\", \"\")",
    "label_replace($E, \"$L\", \"$1\", \"$L\", \"(.*)\")",
    "label_join($E, \"$L\", \"$V\", \"$L\", \"$L\")",
    "label_map($E, \"$L\", \"$V\", \"$V\")",
    "label_transform($E, \"$L\", \"$R\", \"$V\")",
    "label_uppercase($E, \"$L\")",
    "label_match($E, \"$L\", \"$R\")",
    "label_value($E, \"$L\")",
    "histogram_quantile(0.5, $E)",
    "histogram_quantile(0.5, $E, \"$L\")",
    "histogram_avg($E)",
    "histogram_quantiles(\"$L\", 0.5, $E)",
    "histogram_share(1, $E)",
    "prometheus_buckets($E)",
    "drop_common_labels($E)",
    "scalar($E)",
    "absent($E)",
    "union($E, $E)",
    "($E) == (1, 2)",
    "($E) != ($E, $E)",
    "clamp_min($E, 0)",
    "max_over_time(($E)[2m:1m])",
    "alias($E, \"x\")",
    "WITH (f(q) = sum(q) $G) f($E)",
    "1 <= $M ($E)",
};
static const char *const SELECTORS[] = {"$N", "$N{$F}", "$N{$F,$F}", "$N{$F or $F}"};
static const char *const METRICS[] = {"m0", "m1", "m2"};
static const char *const FILTERS[] = {"$L=\"$V\"", "$L=\"$V\"", "$L!=\"$V\"", "$L=~\"$R\"",
                                      "$L!~\"$R\""};
static const char *const LABELS[] = {"a", "a", "b", "b", "c", "le", "pa", "__name__"};
static const char *const VALUES[] = {"1", "1", "2", "", "x"};
static const char *const REGEXES[] = {"1", "1|2", ".*", ".+", "2|", ""};
static const char *const OPERATORS[] = {"+",  "+",      ">=", "!=",    "== bool", "and",
                                        "or", "unless", "if", "ifnot", "default"};
static const char *const MATCHINGS[] = {"on()", "on($L)", "on($L,$L)", "ignoring($L)",
                                        "ignoring($L,$L)"};
static const char *const JOINS[] = {"group_left()",
                                    "group_left($L)",
                                    "group_right($L)",
                                    "group_left(*)",
                                    "group_left($L) prefix \"p\"",
                                    "group_right(*) prefix \"p\""};
static const char *const AGGREGATES[] = {"sum", "count", "max", "any", "share", "histogram"};
static const char *const GROUPINGS[] = {"", "by($L)", "by($L,$L)", "without($L)"};

static const struct {
    char letter;
    const char *const *patterns;
    size_t count;
} CLASSES[] = {
#define CLASS(letter, patterns) {letter, patterns, ARRAY_LEN(patterns)}
    CLASS('E', EXPRS),     CLASS('X', LEAVES), CLASS('S', SELECTORS),  CLASS('N', METRICS),
    CLASS('F', FILTERS),   CLASS('L', LABELS), CLASS('V', VALUES),     CLASS('R', REGEXES),
    CLASS('O', OPERATORS), CLASS('J', JOINS),  CLASS('A', AGGREGATES), CLASS('M', MATCHINGS),
    CLASS('G', GROUPINGS),
};

static void expand(struct rand *rand, const char *pattern, uint64_t depth, struct buf *out)
{
    for (const char *c = pattern; *c; c++) {
        if (*c != '$' || c[1] < 'A') {
            buf_put_c(out, *c);
            continue;
        }
        char letter = *++c;
        if (letter == 'E' && (depth == 0 || rand_below(rand, 4) == 0))
            letter = 'X';
        size_t i = 0;
        while (CLASSES[i].letter != letter)
            i++;
        expand(rand, CLASSES[i].patterns[rand_below(rand, CLASSES[i].count)],
               depth - (letter == 'E'), out);
    }
}

static void every_series_fits_the_shapes(UNUSED void **state)
{
    uint64_t rounds = ROUNDS;
    if (getenv("LINT_FLOW_ROUNDS"))
        assert_true(str_to_u64(str_c(getenv("LINT_FLOW_ROUNDS")), &rounds));
    struct rand rand;
    rand_seed(&rand, 1);
    struct memstore *stores[STORES];
    for (size_t i = 0; i < STORES; i++)
        stores[i] = flow_oracle_store(&rand);
    struct arena mem = {0};
    size_t series_count = 0, empty_count = 0, closed_count = 0;
    for (uint64_t round = 0; round < rounds; round++, arena_clear(&mem)) {
        struct buf text = {.mem = &mem};
        expand(&rand, "$E", 1 + rand_below(&rand, 3), &text);
        const struct mql_expr *e = mql_parse(buf_str(&text), &mem, NULL);
        if (!e)
            continue;
        struct flow flow = {.mem = &mem};
        struct shapes shapes = flow_follow(&flow, e);
        empty_count += shapes.count == 0;
        closed_count += shapes.count && shapes_merge(shapes, &mem).closed_by;
        for (size_t i = 0; i < (shapes.count ? 4 : STORES); i++) {
            if (!flow_oracle_holds(e, shapes, stores[(round + i) % STORES], &mem, &series_count))
                fail_msg("round %" PRIu64 ": %.*s", round, STR(buf_str(&text)));
        }
    }
    // The analysis claimed something, and the engine gave series to compare it with.
    assert_true(series_count > rounds && closed_count > rounds / 5 && empty_count > rounds / 200);
    for (size_t i = 0; i < STORES; i++)
        memstore_free(stores[i]);
    arena_done(&mem);
}

int test_lint_flow(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(every_series_fits_the_shapes)};
    return run_group("lint_flow", tests);
}
