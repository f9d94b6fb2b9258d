// SPDX-License-Identifier: Apache-2.0
// Headers that say what a client or server wants. A traceparent that is followed is passed on with
// its trace.
#include "base/service/negotiate.h"
#include "base/text/web/assets.h"
#include "base/text/web/retry_after.h"
#include "base/trace/tracer.h"
#include "tests/support/fake_env.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    str input = str_from(data, size);
    struct http_header header = {S("Accept"), input};
    negotiate_openmetrics(&(struct http_exchange){.headers = &header, .header_count = 1});
    accept_encoding_allows(input, S("gzip"));
    dur_ns delay = retry_after_parse(input, DUR_DAYS(20000), DUR_HOURS(1));
    assert(delay >= 0 && delay <= DUR_HOURS(1));

    struct fake_env fake;
    fake_env_init(&fake);
    struct metrics *metrics = metrics_new();
    struct tracer *t = tracer_new(&fake.env, metrics, input, S(""), S(""));
    tracer_configure(t,
                     &(struct tracer_options){.endpoint = S("c"), .http = &(struct httpconf){0}});
    size_t count = 0;
    struct span *s = span_begin(t, input, SPAN_SERVER, "");
    struct span *request = span_http_begin(span_place(s), S("GET"), &header, &count);
    if (s && !str_eq(str_slice(header.value, 2, 36), str_slice(input, 2, 36)))
        abort();
    span_end(request);
    span_end(s);
    tracer_free(t);
    metrics_free(metrics);
    fake_env_done(&fake);
    return 0;
}
