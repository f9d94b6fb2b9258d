// SPDX-License-Identifier: Apache-2.0
// The first request of a whole vmalert that has a case's flags and files.
#define BANNED_ALLOW_IMPURE // the files are real
#include <unistd.h>

#include "base/text/web/url.h"
#include "tests/golden/vmalert/wire.h"
#include "vmalert/app.h"

static struct wire wire;
static char folder[32];

static char *fill(const char *flag, struct arena *mem)
{
    const char *at = strstr(flag, "${");
    if (!at)
        return arena_c(mem, str_c(flag));
    const char *value = str_starts(str_c(at), S("${url}")) ? wire.url : folder;
    return arena_c(
        mem, arena_printf(mem, "%.*s%s%s", (int)(at - flag), flag, value, strchr(at, '}') + 1));
}

static void on_timeout(void *owner)
{
    wire_wake(owner);
}

static bool run_until_request(const cJSON *given, struct arena *mem, struct err *err)
{
    static const char *const COMMON[] = {"vmalert",
                                         "-rule=${dir}/rules.yaml",
                                         "-datasource.url=${url}",
                                         "-group.maxStartDelay=1ms",
                                         "-notifier.blackhole",
                                         "-httpListenAddr=127.0.0.1:0"};
    char **argv = arena_array(mem, char *, ARRAY_LEN(COMMON) + (size_t)cJSON_GetArraySize(given));
    int argc = 0;
    for (size_t i = 0; i < ARRAY_LEN(COMMON); i++)
        argv[argc++] = fill(COMMON[i], mem);
    for (const cJSON *flag = given->child; flag; flag = flag->next)
        argv[argc++] = fill(flag->valuestring, mem);

    struct vmalert_options opt = {.hostname = S("localhost"), .cpus = 1, .mem = mem};
    struct flags flags = vmalert_flags(&opt, mem);
    if (!flags_parse(&flags, argc, argv, mem, NULL, err))
        return false;
    struct vmalert *v = vmalert_new(wire.env, &opt, err);
    if (!v)
        return false;
    struct timer timeout;
    timer_init(&timeout, on_timeout, &wire);
    env_timer_after(wire.env, &timeout, DUR_SECONDS(20));
    wire.wakes = true;
    wire_wait(&wire);
    env_timer_cancel(wire.env, &timeout);
    vmalert_free(v);
    return true;
}

// `want` is [[name, value], …]. The value of a time is null.
static bool has_query(const cJSON *want, struct arena *mem)
{
    struct url_params got;
    url_params_parse(wire.query, mem, &got);
    const cJSON *pair = want->child;
    for (size_t i = 0; i < got.count; i++, pair = pair->next) {
        if (!pair || !str_eq(got.items[i].name, case_text(pair->child, mem)))
            return false;
        const cJSON *value = pair->child->next;
        if (!cJSON_IsNull(value) && !str_eq(got.items[i].value, case_text(value, mem)))
            return false;
    }
    return !pair;
}

static const char *check_request(const cJSON *c, struct arena *mem)
{
    if (!str_eq(wire.path, case_get_text(c, "path", mem)) ||
        !has_query(case_get(c, "query"), mem) ||
        !str_eq(wire.request_body, case_get_text(c, "body", mem)))
        return case_fail(mem, "%.*s?%.*s %.*s", STR(wire.path), STR(wire.query),
                         STR(wire.request_body));
    for (const cJSON *h = case_get(c, "headers")->child; h; h = h->next) {
        str got = wire_header(&wire, str_c(h->string));
        if (!str_eq(got, case_text(h, mem)))
            return case_fail(mem, "%s: %.*s", h->string, STR(got));
    }
    return NULL;
}

static const char *run_case(const cJSON *c, struct arena *mem)
{
    void *state = &wire; // a server for each case, so that no late request reaches the next
    assert_int_equal(wire_setup(&state), 0);
    snprintf(folder, sizeof(folder), "/tmp/tocsin-flags-XXXXXX");
    assert_non_null(mkdtemp(folder));
    const cJSON *files = case_get(c, "files");
    for (const cJSON *file = files->child; file; file = file->next) {
        FILE *f = fopen(arena_printf(mem, "%s/%s", folder, file->string).p, "w");
        assert_true(f && fputs(file->valuestring, f) >= 0 && fclose(f) == 0);
    }
    struct err err = ERR_INIT;
    const char *why = run_until_request(case_get(c, "flags"), mem, &err)
                          ? check_request(c, mem)
                          : case_fail(mem, "%.*s", STR(err_str(&err)));
    wire_teardown(&state);
    for (const cJSON *file = files->child; file; file = file->next)
        unlink(arena_printf(mem, "%s/%s", folder, file->string).p);
    rmdir(folder);
    return why;
}

static void flags_shape_the_request(void **state)
{
    (void)state;
    case_file_run("vm-datasource-flags", run_case);
}

int test_vm_datasource_flags(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(flags_shape_the_request)};
    return run_group("vm-datasource-flags", tests);
}
