// SPDX-License-Identifier: Apache-2.0
// Sets up the tracer from the -tracing.* flags.
#include "base/trace/tracer.h"
#include "vmalert/wiring/vmalert.h"

static bool check(const struct vmalert_options *o, struct err *err)
{
    if (str_find(o->tracing_endpoint, '/') != STR_NONE)
        return err_set(err, ERR_INVALID, "-tracing.endpoint must be host:port, not a URL");
    if (!str_eq(o->tracing_client_type, S("grpc")) && !str_eq(o->tracing_client_type, S("http")))
        return err_set(err, ERR_INVALID, "-tracing.clientType must be grpc or http");
    if (!(o->tracing_sampling_fraction >= 0 && o->tracing_sampling_fraction <= 1))
        return err_set(err, ERR_INVALID, "-tracing.samplingFraction must be from 0 to 1");
    return true;
}

static bool read_client(struct vmalert *v, struct httpconf *ret, struct err *err)
{
    const struct vmalert_options *o = v->opt;
    const struct client_flags tls = {.tls_ca_file = o->tracing_ca_file,
                                     .tls_cert_file = o->tracing_cert_file,
                                     .tls_key_file = o->tracing_key_file};
    const struct httpconf *conf;
    const struct http_header *given;
    size_t count;
    if (!vmalert_read_client(v, o->tracing_headers, &tls, "tracing", &given, &count, &conf, err))
        return err_wrap(err, "failed to init tracing");
    struct httpconf_header *headers = arena_array(&v->mem, struct httpconf_header, count);
    for (size_t i = 0; i < count; i++)
        headers[i] = (struct httpconf_header){given[i].name, {.text = given[i].value}};
    *ret = (struct httpconf){.tls = conf->tls, .headers = headers, .header_count = count};
    return true;
}

bool vmalert_tracing_init(struct vmalert *v, struct err *err)
{
    const struct vmalert_options *o = v->opt;
    struct httpconf http;
    if (o->tracing_endpoint.n == 0)
        return true;
    if (!check(o, err) || !read_client(v, &http, err))
        return false;
    file_checks_add_client(v->files, CLIENT_AUXILIARY, "-tracing.endpoint");
    file_checks_add_http(v->files, &http, S(""), FILE_REPORTED);
    const struct tracer_options options = {
        .endpoint = o->tracing_endpoint,
        .is_grpc = str_eq(o->tracing_client_type, S("grpc")),
        .is_insecure = o->tracing_insecure,
        .sampling_fraction = o->tracing_sampling_fraction,
        .http = &http,
    };
    v->shared.tracer =
        tracer_new(v->env, v->metrics, S("vmalert"), str_c(VMALERT_VERSION), o->hostname);
    tracer_configure(v->shared.tracer, &options);
    return true;
}
