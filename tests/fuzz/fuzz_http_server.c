// SPDX-License-Identifier: Apache-2.0
// Any bytes as a connection to the real HTTP server, on a Unix socket of this process. If the
// server has users, the handler gets only requests with the right password. The bits of the first
// byte choose the server's settings; the script's parts arrive one after the other.
#include <crypt.h>
#include <sys/mman.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/io/http_server/http_exchange.h"
#include "base/text/encode.h"
#include "tests/fuzz/script.h"

#define PARTS_MAX  8
#define ITERATIONS 4 // enough for microhttpd to handle what has arrived

enum {
    WITH_USERS = 1,
    WITH_PROXY_HEADER = 2,
    WITH_SMALL_BODIES = 4,
    WITH_BUSY_SERVER = 8,
    WITH_RATE_LIMIT = 16,
};

#define USERS                                                                                      \
    "basic_auth_users: {u: $2b$04$aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa}\n"        \
    "http_server_config: {headers: {X-Frame-Options: deny}}\n"

// The linker puts this in the place of crypt_r, since bcrypt takes 50 ms for an unknown user.
char *__wrap_crypt_r(const char *password, const char *hash, struct crypt_data *data)
{
    snprintf(data->output, sizeof(data->output), "%s", strcmp(password, "p") == 0 ? hash : "*");
    return data->output;
}

static void handle(void *owner, struct http_exchange *x)
{
    if (*(uint8_t *)owner & WITH_USERS) {
        struct buf login = {.mem = x->mem};
        str value = http_header_find(x->headers, x->header_count, S("Authorization"));
        base64_decode(str_skip(value, strlen("Basic ")), &login);
        assert(str_eq(x->user, S("u")) && str_eq(buf_str(&login), S("u:p")));
    }
    assert(str_starts(x->target, x->path) && str_ends(x->target, x->query));
    x->reply(x, &(struct http_reply){.status = 200, .body = x->body});
}

static void run(struct env_uv *e)
{
    for (int i = 0; i < ITERATIONS; i++) {
        uv_run(&e->loop, UV_RUN_NOWAIT);
        while (e->job_count > 0)
            uv_run(&e->loop, UV_RUN_ONCE);
    }
}

static int new_config_file(uint8_t flags)
{
    int fd = memfd_create("web.yml", MFD_CLOEXEC);
    dprintf(fd, USERS "%s", flags & WITH_RATE_LIMIT ? "rate_limit: {interval: 1h, burst: 1}" : "");
    return fd;
}

static int connect_to(str name)
{
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    memcpy(to.sun_path + 1, name.p + 1, name.n - 1);
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0 || connect(fd, (struct sockaddr *)&to,
                          (socklen_t)(offsetof(struct sockaddr_un, sun_path) + name.n)) != 0)
        panic("cannot connect to the server");
    return fd;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t n)
{
    static struct env *env;
    if (!env)
        env = env_uv_new(&(struct env_uv_options){0}, NULL);
    defer(arena_done) struct arena mem = {0};
    str script = str_from(bytes, n);
    uint8_t flags = script_take_byte(&script);
    int config_fd = new_config_file(flags);
    const struct web_config config = {.path = arena_printf(&mem, "/proc/self/fd/%d", config_fd)};
    const struct http_server_options options = {
        .unix_path = arena_printf(&mem, "@tocsin-fuzz-%d", (int)getpid()),
        .body_bytes_max = flags & WITH_SMALL_BODIES ? 16 : (size_t)1 << 20,
        .handle = handle,
        .owner = &flags,
        .web_config = flags & WITH_USERS ? &config : NULL,
        .has_proxy_header = flags & WITH_PROXY_HEADER,
    };
    struct err err = ERR_INIT;
    struct http_server *server = http_server_new(env, &options, &(struct addr){0}, &err);
    if (!server)
        panic("%.*s", STR(err_str(&err)));
    if (flags & WITH_BUSY_SERVER)
        server->bodies_bytes_max = 8;

    int fd = connect_to(options.unix_path);
    for (size_t i = 0; i < PARTS_MAX && script.n; i++) {
        str part = script_take_part(&script);
        send(fd, part.p, part.n, MSG_NOSIGNAL);
        run(env_uv_of(env));
    }
    close(fd);
    run(env_uv_of(env));
    http_servers_drop(env_uv_of(env));
    run(env_uv_of(env));
    close(config_fd);
    return 0;
}
