// SPDX-License-Identifier: Apache-2.0
#include "base/service/discovery/sd_client.h"

#include "base/core/hash.h"
#include "base/core/path.h"
#include "base/text/encode.h"
#include "base/text/web/shown_url.h"
#include "base/text/web/url.h"

#define BODY_SHOWN_BYTES_MAX 1024

#define FIELD(member, name, ...) YAML_FIELD(struct sd_client, member, name, __VA_ARGS__)

// Proxy settings use the client's keys with the prefix proxy_. Some are parsed only so that
// check_proxy() can reject them.
static const struct yaml_field FIELDS[] = {
    FIELD(auth, "", YAML_T_STRUCT, .sub = &CLIENT_AUTH_YAML, .is_inline = true),
    FIELD(follow_redirects, "follow_redirects", YAML_T_BOOL,
          YAML_SEEN(struct sd_client, has_follow_redirects)),
    FIELD(proxy_url, "proxy_url", YAML_T_STR),
    FIELD(proxy_auth.basic_auth, "proxy_basic_auth", YAML_T_PTR, .sub = &CLIENT_BASIC_AUTH_YAML),
    FIELD(proxy_auth.bearer_token, "proxy_bearer_token", YAML_T_SECRET),
    FIELD(proxy_auth.bearer_token_file, "proxy_bearer_token_file", YAML_T_STR),
    FIELD(proxy_auth.oauth2, "proxy_oauth2", YAML_T_PTR, .sub = &CLIENT_OAUTH2_YAML),
    FIELD(proxy_auth.tls, "proxy_tls_config", YAML_T_PTR, .sub = &CLIENT_TLS_YAML),
    FIELD(proxy_auth.headers, "proxy_headers", YAML_T_STRS),
    {0},
};

const struct yaml_struct SD_CLIENT_YAML = {
    .type_name = "promauth.HTTPClientConfig", .bytes = sizeof(struct sd_client), .fields = FIELDS};

str sd_dir_of(str path)
{
    size_t slash = str_find_last(path, '/');
    return slash == STR_NONE ? (str){0} : str_slice(path, 0, MAX(slash, 1));
}

void sd_join_dir(str *file, str dir, struct arena *mem)
{
    if (file->n && dir.n && !str_starts(*file, S("/")) && !path_is_url(*file))
        *file = arena_printf(mem, "%.*s/%.*s", STR(dir), STR(*file));
}

static void join_tls(struct client_tls *t, str dir, struct arena *mem)
{
    if (!t)
        return;
    sd_join_dir(&t->ca_file, dir, mem);
    sd_join_dir(&t->cert_file, dir, mem);
    sd_join_dir(&t->key_file, dir, mem);
}

static void join_files(struct client_auth *a, str dir, struct arena *mem)
{
    if (a->authorization)
        sd_join_dir(&a->authorization->credentials_file, dir, mem);
    if (a->basic_auth) {
        sd_join_dir(&a->basic_auth->username_file, dir, mem);
        sd_join_dir(&a->basic_auth->password_file, dir, mem);
    }
    if (a->oauth2) {
        sd_join_dir(&a->oauth2->client_secret_file, dir, mem);
        join_tls(a->oauth2->tls, dir, mem);
    }
    sd_join_dir(&a->bearer_token_file, dir, mem);
    join_tls(a->tls, dir, mem);
}

// Proxy credentials become fixed headers, so settings that need a file, a token endpoint or TLS are
// not supported.
static bool check_proxy(const struct client_auth *a, struct err *err)
{
    const char *unwanted =
        a->oauth2                                         ? "proxy_oauth2"
        : a->tls                                          ? "proxy_tls_config"
        : a->bearer_token_file.n                          ? "proxy_bearer_token_file"
        : a->basic_auth && a->basic_auth->username_file.n ? "proxy_basic_auth.username_file"
        : a->basic_auth && a->basic_auth->password_file.n ? "proxy_basic_auth.password_file"
                                                          : NULL;
    return !unwanted || err_set(err, ERR_UNSUPPORTED, "`%s` is not supported", unwanted);
}

static str proxy_authorization(const struct client_auth *a, struct arena *mem)
{
    if (!a->basic_auth)
        return arena_printf(mem, "Bearer %.*s", STR(a->bearer_token));
    defer(buf_wipe) struct buf pair = {0}, text = {0};
    buf_printf(&pair, "%.*s:%.*s", STR(a->basic_auth->username), STR(a->basic_auth->password));
    buf_put(&text, S("Basic "));
    buf_put_base64(&text, buf_str(&pair));
    return arena_str(mem, buf_str(&text));
}

static bool prepare_proxy(struct sd_client *c, struct arena *mem, struct err *err)
{
    const struct client_auth *a = &c->proxy_auth;
    struct http_header *lines;
    size_t count;
    if (c->proxy_url.n == 0)
        return true;
    if (!check_proxy(a, err) || !client_headers_parse(&a->headers, mem, &lines, &count, err))
        return err_wrap(err, "cannot parse proxy auth config");
    struct httpconf_header *headers = arena_array(mem, struct httpconf_header, count + 1);
    for (size_t i = 0; i < count; i++)
        headers[i] = (struct httpconf_header){lines[i].name, {.text = lines[i].value}};
    if (a->basic_auth || a->bearer_token.n)
        headers[count++] = (struct httpconf_header){S("Proxy-Authorization"),
                                                    {.text = proxy_authorization(a, mem)}};
    c->conf.proxy = (struct httpconf_proxy){
        .url = c->proxy_url, .connect_headers = headers, .connect_header_count = count};
    return true;
}

static bool prepare_url(struct sd_client *c, str text, struct arena *mem, struct err *err)
{
    struct url url;
    if (!str_contains(text, S("://")))
        text = arena_printf(mem, "%s://%.*s", c->auth.tls ? "https" : "http", STR(text));
    struct buf shown = {.mem = mem};
    buf_put_shown_url(&shown, text);
    c->url = text;
    c->shown = buf_str(&shown);
    bool ok = str_starts(text, S("unix://"))
                  ? err_set(err, ERR_UNSUPPORTED, "Unix sockets are not supported")
                  : url_parse(text, mem, &url, err);
    return ok || err_wrap(err, "cannot create HTTP client for \"%.*s\"", STR(c->shown));
}

bool sd_client_prepare(struct sd_client *c, struct env *env, str url, str dir, struct arena *mem,
                       struct err *err)
{
    join_files(&c->auth, dir, mem);
    if (!client_auth_build(&c->auth, mem, &c->conf, err) ||
        !client_auth_read_ca(env, &c->conf, mem, err))
        return err_wrap(err, "cannot parse auth config");
    c->conf.no_redirects = c->has_follow_redirects && !c->follow_redirects;
    return prepare_url(c, url, mem, err) && prepare_proxy(c, mem, err);
}

static uint64_t sum_texts(uint64_t sum, const str *texts, size_t count)
{
    for (size_t i = 0; i < count; i++)
        sum = hash_seeded(sum, texts[i]);
    return sum;
}

uint64_t sd_client_identity(const struct sd_client *c)
{
    const struct httpconf *h = &c->conf;
    const struct httpconf_secret secrets[] = {h->username, h->password, h->credentials,
                                              h->tls.ca,   h->tls.cert, h->tls.key};
    const str texts[] = {h->type, h->tls.server_name, h->proxy.url};
    uint64_t sum = sum_texts(h->tls.insecure_skip_verify, texts, ARRAY_LEN(texts));
    for (size_t i = 0; i < ARRAY_LEN(secrets); i++)
        sum = sum_texts(sum, (str[]){secrets[i].text, secrets[i].file}, 2);
    if (h->oauth2) {
        sum = sum_texts(sum, (str[]){h->oauth2->token_url, h->oauth2->client_id}, 2);
        sum = sum_texts(sum, h->oauth2->scopes, h->oauth2->scope_count);
    }
    return sum_texts(sum, c->auth.headers.items, c->auth.headers.count);
}

bool sd_client_check_status(const struct sd_client *c, const struct http_response *r,
                            struct err *err)
{
    if (r->status == 200)
        return true;
    return err_set(err, ERR_INVALID,
                   "unexpected status code returned from \"%.*s\": %d; expecting 200; response "
                   "body: \"%.*s\"",
                   STR(c->shown), r->status, STR(str_slice(r->body, 0, BODY_SHOWN_BYTES_MAX)));
}
