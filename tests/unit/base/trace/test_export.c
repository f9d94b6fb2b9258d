// SPDX-License-Identifier: Apache-2.0
// Plays cases/export.cases: what the tracer sends, logs and counts after each event.
#define BANNED_ALLOW_IMPURE // calls.h reads files
#include "base/env/http_client.h"
#include "base/text/codec/pb_wire.h"
#include "base/trace/span.h"
#include "base/trace/tracer_internal.h"
#include "tests/support/fake_env.h"
#include "tests/unit/base/calls.h"

struct rig {
    struct fake_env fake;
    struct tracer *tracer;
    http_done_fn *on_done;
    struct buf *out;
    struct buf body; // of the last request
    uint64_t id;
};

static struct http_call *start_call(struct env *e, const struct http_request *request,
                                    http_done_fn *on_done, UNUSED void *owner)
{
    struct rig *r = container_of(e, struct rig, fake.env);
    r->on_done = on_done;
    buf_clear(&r->body);
    buf_put(&r->body, request->body);
    buf_printf(r->out, "%.*s within %gs", STR(request->url), dur_to_seconds(request->timeout));
    for (size_t i = 0; i < request->header_count; i++)
        buf_printf(r->out, ", %.*s: %.*s", STR(request->headers[i].name),
                   STR(request->headers[i].value));
    buf_put_c(r->out, '\n');
    return (struct http_call *)r;
}

static void cancel_call(struct http_call *call)
{
    buf_put(((struct rig *)call)->out, S("cancelled\n"));
}

static uint64_t next_id(struct env *e)
{
    return container_of(e, struct rig, fake.env)->id += 2;
}

static struct rig *rig_of(const struct call *c)
{
    struct rig *r = c->state;
    r->out = c->out;
    return r;
}

static void call_configure(const struct call *c)
{
    const struct tracer_options options = {.endpoint = c->args[0],
                                           .is_grpc = str_contains(c->args[1], S("grpc")),
                                           .is_compressed = str_contains(c->args[1], S("gzip")),
                                           .sampling_fraction = 1,
                                           .http = &(struct httpconf){0}};
    tracer_configure(rig_of(c)->tracer, options.endpoint.n ? &options : NULL);
}

static void call_span(const struct call *c)
{
    span_end(span_begin(rig_of(c)->tracer, c->args[0], SPAN_SERVER, "plain"));
}

static void call_trace(const struct call *c)
{
    struct rig *r = rig_of(c);
    struct span *cause = span_begin(r->tracer, S(""), SPAN_PRODUCER, "cause");
    struct span *s = span_begin(r->tracer, c->args[0], SPAN_SERVER, "old");
    span_rename(s, S("new"));
    span_set_bool(s, "b", false);
    span_link(s, s);
    span_link(s, NULL);
    span_link(s, cause);
    span_link(s, cause);
    span_fail(s, S(""));
    const struct http_response *responses[] = {&(struct http_response){.status = 200},
                                               &(struct http_response){.status = 400}, NULL};
    for (size_t i = 0; i < ARRAY_LEN(responses); i++) {
        struct http_header header;
        struct span *client = span_http_begin(span_place(s), S("GET"), &header, &(size_t){0});
        buf_printf(c->out, "%.*s: %.*s\n", STR(header.name), STR(header.value));
        fake_env_advance(&r->fake, 1);
        span_http_end(client, responses[i], &(struct err){.n = 3, .text = "EOF"});
    }
    span_end(s);
    span_end(cause);
}

// Prints OTLP by field numbers. `path` has those of the enclosing messages.
static void put_message(const struct call *c, str message, str path)
{
    for (struct cursor in = cursor_from(message); cursor_left(&in) > 0;) {
        uint64_t tag = pb_read_tag(&in);
        str value = pb_read_value(&in, tag),
            inner = arena_printf(c->mem, "%.*s.%d", STR(path), (int)(tag >> 3));
        struct cursor number = cursor_from(value);
        buf_printf(c->out, "%s%d:", str_eq(inner, S(".1.2.2")) ? "\n" : " ", (int)(tag >> 3));
        if (str_is_one_of(inner, ".1 .1.1 .1.1.1 .1.1.1.2 .1.2 .1.2.1 .1.2.2 .1.2.2.9 .1.2.2.9.2 "
                                 ".1.2.2.13 .1.2.2.15")) {
            buf_put_c(c->out, '{');
            put_message(c, value, inner);
            buf_put(c->out, S(" }"));
        } else if ((tag & 7) == PB_VARINT) {
            buf_put_u64(c->out, cursor_uvarint(&number));
        } else {
            (char_is_letter(str_at(value, 0)) ? buf_put : buf_put_hex)(c->out, value);
        }
    }
}

static void call_body(const struct call *c)
{
    put_message(c, buf_str(&rig_of(c)->body), S(""));
}

static void call_wait(const struct call *c) // milliseconds
{
    fake_env_advance(&rig_of(c)->fake, DUR_MS(call_number(c->args[0])));
}

static void call_respond(const struct call *c) // status, or 0 for none | gRPC status | body
{
    struct rig *r = rig_of(c);
    const struct http_header headers[] = {{S("grpc-status"), c->args[1]},
                                          {S("grpc-message"), S("why")}};
    const struct http_response response = {(int)call_number(c->args[0]), headers, 2, c->args[2],
                                           NULL};
    assert_non_null(r->on_done);
    take (&r->on_done)(r->tracer, response.status ? &response : NULL,
                       &(struct err){.n = 3, .text = "EOF"});
    buf_printf(c->out, "%g exported, %g dropped\n", r->tracer->exported->value,
               r->tracer->dropped->value);
}

static void on_drained(void *owner)
{
    buf_put(((struct rig *)owner)->out, S("drained\n"));
}

static void call_drain(const struct call *c)
{
    tracer_drain(rig_of(c)->tracer, on_drained, c->state);
}

static const struct callee CALLEES[] = {
    {"configure", call_configure}, {"span", call_span},
    {"trace", call_trace},         {"body", call_body},
    {"wait", call_wait},           {"respond", call_respond},
    {"drain", call_drain},         {0},
};

static void spans_are_exported_retried_or_dropped(UNUSED void **state)
{
    struct rig r = {.id = 1};
    struct log_sink sink = call_log_sink(&r.out);
    struct metrics *metrics = metrics_new();
    fake_env_init(&r.fake);
    struct env_ops ops = *r.fake.env.ops;
    ops.http = start_call;
    ops.http_cancel = cancel_call;
    ops.random = next_id;
    r.fake.env = (struct env){.ops = &ops, .log = log_root(&sink)};
    r.fake.now = r.fake.mono = 1;
    r.tracer = tracer_new(&r.fake.env, metrics, S("s"), S("v"), S("h"));
    calls_check("tests/unit/base/trace/cases/export.cases", CALLEES, &r);
    tracer_free(r.tracer);
    assert_true(timer_queue_next(&r.fake.timers) == MONO_NEVER);
    metrics_free(metrics);
    fake_env_done(&r.fake);
    buf_done(&r.body);
}

int test_export(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(spans_are_exported_retried_or_dropped),
    };
    return run_group("export", tests);
}
