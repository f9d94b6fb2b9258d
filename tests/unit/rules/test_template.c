// SPDX-License-Identifier: Apache-2.0
#include "rules/templates/template.h"

#include "tests/support/check.h"
#include "tests/support/fake_env.h"
#include "tests/unit/base/text/tpl_has.h"

static void texts_are_compiled_when_needed(void **state)
{
    (void)state;
    static struct yaml_str_pair pairs[] = {{S("a"), S("down")},
                                           {S("b"), S("{{ $value }}!")},
                                           {S("c"), S("{{ $x }}")},
                                           {S("d"), S("{{ .X }}")}};
    static const struct {
        enum rule_expand outcome;
        const char *text;
    } WANT[] = {
        {RULE_EXPAND_OK, "down"},
        {RULE_EXPAND_OK, "3!"},
        {RULE_EXPAND_FAILED, "error parsing template: template: :1: undefined variable \"$x\""},
        {RULE_EXPAND_FAILED, "error evaluating template: template: :1:319: executing \"\" at <.X>: "
                             "can't evaluate field X in type notifier.tplData"},
    };
    struct fake_env fake;
    fake_env_init(&fake);
    struct tpl_set *base = rule_template_set_new();
    struct rule_template_env te = {.base = base, .env = &fake.env};
    struct rule_texts texts = rule_texts_new(&(struct yaml_str_map){pairs, ARRAY_LEN(pairs)});
    defer(arena_done) struct arena mem = {0};
    struct rule_queries queries = {.mem = &mem};
    struct rule_template_data data = {.value = 3, .active_at = TIME_UNSET};
    for (size_t i = 0; i < texts.count; i++) {
        struct rule_text *text = &texts.items[i];
        const struct tpl_shared *compiled = NULL;
        assert_null(text->compiled); // most rules never find anything
        for (int round = 0; round < 2; round++) {
            struct err err = ERR_INIT;
            str value;
            assert_int_equal(rule_text_expand(&te, text, &data, &queries, &mem, &value, &err),
                             WANT[i].outcome);
            check_str(value, str_c(WANT[i].text));
            assert_true(round == 0 || text->compiled == compiled); // once
            compiled = text->compiled;
        }
    }
    rule_texts_done(&texts);
    tpl_set_free(base);
    fake_env_done(&fake);
}

static void equal_texts_are_compiled_once(void **state)
{
    (void)state;
    defer(tpl_set_free_p) struct tpl_set *base = rule_template_set_new();
    struct tpl_shared *first = tpl_shared_get(base, S("{{ $value }}"), NULL);
    struct tpl_shared *other = tpl_shared_get(base, S("{{/* empty */}}"), NULL);
    assert_ptr_not_equal(first, other);
    assert_ptr_equal(tpl_shared_get(base, S("{{ $value }}"), NULL), first);
    tpl_shared_unref(first);
    assert_true(tpl_has(first->set, S("")));
    tpl_shared_unref(first);
    tpl_shared_unref(other);
    first = tpl_shared_get(base, S("{{ $value }}"), NULL);
    assert_int_equal(first->refs, 1);
    tpl_shared_unref(first);
}

int test_template(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(texts_are_compiled_when_needed),
        cmocka_unit_test(equal_texts_are_compiled_once),
    };
    return run_group("template", tests);
}
