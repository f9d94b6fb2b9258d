// SPDX-License-Identifier: Apache-2.0
// Compares templates with the output and errors that recorded/record.go got from Go.
#define BANNED_ALLOW_IMPURE // recorded.h reads files
#include "base/text/go/gofmt.h"
#include "base/text/gotpl/gotpl.h"
#include "tests/support/recorded.h"
#include "tests/support/script.h"

#define DIRECTORY     "tests/unit/base/text/recorded/"
#define NEWLINE_SIGN  S("⏎")
#define NAME(literal) .name = {literal, sizeof(literal) - 1}

// ---- the data and functions of record.go -------------------------------------------------------

struct host {
    str name;
    int port;
    str secret;
};

static void get_name(const void *host, struct tpl_value *ret)
{
    *ret = tpl_str(((const struct host *)host)->name);
}

static void get_port(const void *host, struct tpl_value *ret)
{
    *ret = tpl_int(((const struct host *)host)->port);
}

static void get_secret(const void *host, struct tpl_value *ret)
{
    *ret = tpl_str(((const struct host *)host)->secret);
}

static const struct tpl_field HOST_FIELDS[] = {
    {NAME("Name"), .type = &TPL_STRING, .get = get_name},
    {NAME("Port"), .type = &TPL_INT, .get = get_port},
    {NAME("secret"), .type = &TPL_STRING, .get = get_secret, .is_hidden = true},
};
static const struct tpl_type HOST = {NAME("main.Host"), .kind = TPL_KIND_STRUCT, .is_named = true,
                                     .fields = HOST_FIELDS, .field_count = ARRAY_LEN(HOST_FIELDS)};

#define CONVERSION(function, type)                                                                 \
    static bool function(TPL_ARGS)                                                                 \
    {                                                                                              \
        *ret = tpl_str_of(&type, args[0].s);                                                       \
        return true;                                                                               \
    }
CONVERSION(as_html, TPL_HTML)
CONVERSION(as_attr, TPL_HTMLATTR)
CONVERSION(as_url, TPL_URL)
CONVERSION(as_css, TPL_CSS)
CONVERSION(as_js, TPL_JS)
CONVERSION(as_js_str, TPL_JSSTR)
CONVERSION(as_srcset, TPL_SRCSET)

static bool identity(TPL_ARGS)
{
    *ret = args[0];
    return true;
}

static bool parse_float(TPL_ARGS)
{
    *ret = tpl_f64(0);
    return gofmt_parse_f64(args[0].s, &ret->f, err);
}

static const struct tpl_func FUNCS[] = {
    {NAME("asAttr"), .params = {&TPL_STRING}, .call = as_attr},
    {NAME("asCSS"), .params = {&TPL_STRING}, .call = as_css},
    {NAME("asHTML"), .params = {&TPL_STRING}, .call = as_html},
    {NAME("asJS"), .params = {&TPL_STRING}, .call = as_js},
    {NAME("asJSStr"), .params = {&TPL_STRING}, .call = as_js_str},
    {NAME("asSrcset"), .params = {&TPL_STRING}, .call = as_srcset},
    {NAME("asURL"), .params = {&TPL_STRING}, .call = as_url},
    {NAME("needBool"), .params = {&TPL_BOOL}, .call = identity},
    {NAME("needFloat"), .params = {&TPL_F64}, .call = identity},
    {NAME("needInt"), .params = {&TPL_INT}, .call = identity},
    {NAME("needList"), .params = {&TPL_STRINGS}, .call = identity},
    {NAME("needUint"), .params = {&TPL_UINT}, .call = identity},
    {NAME("parseFloat"), .params = {&TPL_STRING}, .call = parse_float},
};
static const struct tpl_funcs TABLE = {FUNCS, ARRAY_LEN(FUNCS)};

#define TEXT(literal) tpl_str(S(literal))

static bool execute(const struct tpl_set *set, struct arena *mem, struct buf *out, struct err *err)
{
    const struct tpl_value words[] = {TEXT("up"), TEXT("down"), TEXT("<idle>")};
    const struct tpl_value mixed[] = {tpl_int(1), TEXT("two"), tpl_nil()};
    const struct tpl_pair labels[] = {{TEXT("env"), TEXT("prod")}, {TEXT("job"), TEXT("db")}};
    const struct tpl_pair codes[] = {{tpl_int(200), TEXT("ok")}, {tpl_int(404), TEXT("gone")}};
    const struct host host = {S("db1"), 5432, S("key")};
    const struct gotime t = gotime_utc(1709251170, 250000000);
    struct tpl_pair data[] = {
        {TEXT("n"), tpl_int(42)},
        {TEXT("u"), tpl_uint_of(&TPL_UINT, 7)},
        {TEXT("f"), tpl_f64(2.5)},
        {TEXT("yes"), tpl_bool(true)},
        {TEXT("none"), tpl_nil()},
        {TEXT("s"), TEXT("größe")},
        {TEXT("x"), TEXT("<a b='c'>\"1+1\" & \\/")},
        {TEXT("words"), tpl_list(&TPL_STRINGS, words, ARRAY_LEN(words))},
        {TEXT("mixed"), tpl_list(&TPL_ANYS, mixed, ARRAY_LEN(mixed))},
        {TEXT("labels"), tpl_map(&TPL_MAP_STRING, labels, ARRAY_LEN(labels))},
        {TEXT("codes"), tpl_map(&TPL_MAP_INT_STRING, codes, ARRAY_LEN(codes))},
        {TEXT("host"), tpl_struct(&HOST, &host)},
        {TEXT("ptr"), tpl_pointer(&HOST, &host)},
        {TEXT("nilptr"), tpl_pointer(&HOST, NULL)},
        {TEXT("t"), tpl_time(&t)},
        {TEXT("d"), tpl_dur(DUR_MS(-90500))},
    };
    size_t count = tpl_pairs_sort(data, ARRAY_LEN(data));
    const struct tpl_run run = {.data = tpl_map(&TPL_MAP_ANY, data, count), .mem = mem};
    return tpl_execute(set, S("t"), &run, out, err);
}

// ---- the runner --------------------------------------------------------------------------------

static void render(const void *options, str input, struct arena *mem, struct buf *out)
{
    defer(tpl_set_free_p) struct tpl_set *set = tpl_set_new(options);
    defer(buf_done) struct buf output = {0};
    struct err err = ERR_INIT;
    str source = script_replace(mem, input, NEWLINE_SIGN, S("\n"));
    bool ok = tpl_parse(set, S("t"), source, &err) && execute(set, mem, &output, &err);
    buf_put(out, ok ? S("  |") : S("  error: "));
    str result = ok ? buf_str(&output) : err_str(&err);
    buf_put(out, script_replace(mem, result, S("\n"), NEWLINE_SIGN));
    buf_put(out, ok ? S("|\n") : S("\n"));
}

static void check_file(const char *path, bool is_html)
{
    const struct tpl_options options = {
        .is_html = is_html, .missing_key = TPL_MISSING_ZERO, .tables = &TABLE, .table_count = 1};
    recorded_check(path, render, &options);
}

static void text_templates(UNUSED void **state)
{
    check_file(DIRECTORY "text.cases", false);
}

static void html_templates(UNUSED void **state)
{
    check_file(DIRECTORY "html.cases", true);
}

int test_gotpl_recorded(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(text_templates),
                                       cmocka_unit_test(html_templates)};
    return run_group("gotpl_recorded", tests);
}
