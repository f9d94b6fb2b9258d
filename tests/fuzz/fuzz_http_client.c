// SPDX-License-Identifier: Apache-2.0
// The real HTTP client, with OAuth2 and redirects, gets the script's parts as raw responses, one
// for each connection. Its secret never goes to another host, and is in no error. The bits of the
// first byte choose the request.
//
// Whatever a redirect names, nothing is looked up, and curl connects to a Unix socket of this
// process: the linker puts the two __wrap_ functions in the place of the real ones.
#include <sys/un.h>
#include <unistd.h>

#include "base/io/dns/dns.h"
#include "base/io/http_client/http_client_internal.h"
#include "tests/fuzz/script.h"

#define SECRET         "s3cr3t-of-the-client"
#define HOST           "mock.test"
#define ITERATIONS_MAX 200

enum { POLICY_BITS = 3, WITH_OAUTH2 = 4, WITH_BODY = 8, WITH_VM = 16, WITH_OPTIONAL_BODY = 64 };

static struct sockaddr_un server = {.sun_family = AF_UNIX};

CURLMcode __real_curl_multi_add_handle(CURLM *multi, CURL *easy);
struct dns_query *__real_dns_resolve(struct env *env, str name, enum dns_kind kind, dur_ns timeout,
                                     dns_fn *fn, void *owner);

CURLMcode __wrap_curl_multi_add_handle(CURLM *multi, CURL *easy)
{
    if (curl_easy_setopt(easy, CURLOPT_ABSTRACT_UNIX_SOCKET, server.sun_path + 1) != CURLE_OK)
        panic("curl does not support Unix sockets");
    curl_easy_setopt(easy, CURLOPT_FORBID_REUSE, 1L);
    return __real_curl_multi_add_handle(multi, easy);
}

struct dns_query *__wrap_dns_resolve(struct env *env, UNUSED str name, enum dns_kind kind,
                                     dur_ns timeout, dns_fn *fn, void *owner)
{
    return __real_dns_resolve(env, S("127.0.0.1"), kind, timeout, fn, owner);
}

static int listen_for_curl(void)
{
    int n = snprintf(server.sun_path + 1, sizeof(server.sun_path) - 1, "tocsin-fuzz-%d", getpid());
    socklen_t bytes = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)n);
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0 || bind(fd, (struct sockaddr *)&server, bytes) != 0 || listen(fd, 16) != 0)
        panic("cannot listen");
    return fd;
}

struct call {
    struct http_call *handle; // NULL: the call has ended
    str script;
    bool may_reveal_secret; // the input contains it
    int fd;                 // the connection whose request is awaited, or -1
};

static bool is_for_first_host(str request)
{
    str host = str_skip(request, str_find_str(request, S("\r\nHost: "))), rest;
    str_cut(str_skip(host, strlen("\r\nHost: ")), '\r', &host, &rest);
    str_cut(host, ':', &host, &rest);
    return str_eq_nocase(host, S(HOST));
}

static void serve(struct call *c, int listener)
{
    char room[16384];
    if (c->fd < 0)
        c->fd = accept4(listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
    ssize_t n = c->fd < 0 ? -1 : recv(c->fd, room, sizeof(room), 0);
    if (n < 0)
        return;
    str request = str_from(room, (size_t)n), response = script_take_part(&c->script);
    if (!c->may_reveal_secret && script_contains(request, S(SECRET)) && !is_for_first_host(request))
        panic("the secret goes to another host: %.*s", STR(request));
    send(c->fd, response.p, response.n, MSG_NOSIGNAL);
    close(c->fd);
    c->fd = -1;
}

static void on_done(void *owner, const struct http_response *response, const struct err *err)
{
    struct call *c = owner;
    c->handle = NULL;
    assert(response || err_str(err).n > 0);
    if (!response && !c->may_reveal_secret && script_contains(err_str(err), S(SECRET)))
        panic("the secret is in an error: %.*s", STR(err_str(err)));
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t n)
{
    static struct env *env;
    static int listener;
    if (!env) {
        env = env_uv_new(&(struct env_uv_options){0}, NULL);
        listener = listen_for_curl();
        curl_global_init(CURL_GLOBAL_DEFAULT); // once, and not with each client
    }
    struct call c = {.script = str_from(bytes, n), .fd = -1};
    c.may_reveal_secret = script_contains(c.script, S(SECRET));
    uint8_t flags = script_take_byte(&c.script);
    const struct httpconf_oauth2 oauth2 = {.token_url = S("http://" HOST "/token"),
                                           .client_id = S("c"),
                                           .client_secret = {.text = S(SECRET)}};
    const struct httpconf_header key = {S("X-Key"), {.text = S(SECRET)}};
    const struct httpconf conf = {
        .dialect = flags & WITH_VM ? HTTPCONF_VM : HTTPCONF_PROMETHEUS,
        .auth = flags & WITH_OAUTH2 ? HTTPCONF_OAUTH2 : HTTPCONF_AUTHORIZATION,
        .type = S("Bearer"),
        .credentials = {.text = S(SECRET)},
        .oauth2 = flags & WITH_OAUTH2 ? &oauth2 : NULL,
        .headers = &key,
        .header_count = 1,
        .tls.insecure_skip_verify = true, // so that the system's CAs are not read
    };
    const struct http_request request = {
        .method = flags & WITH_BODY ? S("POST") : S("GET"),
        .url = S("http://" HOST "/a?b=c"),
        .body = flags & WITH_BODY ? S(SECRET) : S(""),
        .response_bytes_max = 256,
        .conf = &conf,
        .redirect_policy = flags & POLICY_BITS,
        .is_body_secret = true,
        .is_body_optional = flags & WITH_OPTIONAL_BODY,
    };
    struct env_uv *e = env_uv_of(env);
    c.handle = env_http(env, &request, on_done, &c);
    for (int i = 0; i < ITERATIONS_MAX && c.handle; i++) {
        uv_run(&e->loop, UV_RUN_NOWAIT);
        serve(&c, listener);
    }
    env_http_cancel(env, c.handle);
    http_client_free(e->http); // it caches tokens
    e->http = NULL;
    do
        close(c.fd);
    while ((c.fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC)) >= 0);
    return 0;
}
