// SPDX-License-Identifier: Apache-2.0
#include "vmalert/flags/server_flags.h"

#include "base/service/browser.h"
#include "base/text/unicode.h"
#include "base/text/web/shown_url.h"
#include "vmalert/flags/net_flags.h"

// ---- the table ---------------------------------------------------------------------------------

#define F(...) FLAG_ROW(struct server_flags, __VA_ARGS__)

static const struct flag_row FLAGS[] = {
    F("enableTCP6", FLAG_BOOL, enable_tcp6, "false",
      "Whether to listen on IPv6 addresses as well; by default only IPv4 is served"),
    F("flagsAuthKey", FLAG_STR, flags_auth_key, "",
      "Key that requests for /flags must give as 'authKey'; it overrides -httpAuth.*. May be "
      "file:///path or an http(s) URL"),
    F("http.connTimeout", FLAG_DUR, conn_timeout, "2m0s",
      "A connection of this age is closed after its next response, so that load is rebalanced; 0: "
      "never"),
    F("http.disableCORS", FLAG_BOOL, disable_cors, "false",
      "Disable the CORS headers, which let web pages of other origins read responses"),
    F("http.disableKeepAlive", FLAG_BOOL, disable_keep_alive, "false", "Disable HTTP keep-alive"),
    F("http.disableResponseCompression", FLAG_BOOL, disable_response_compression, "false",
      "Disable the compression of responses"),
    F("http.frameAncestors", FLAG_STRS, frame_ancestors, NULL,
      "Other sites that may show the web UI in a frame, such as https://grafana.example.org"),
    F("http.header.csp", FLAG_STR, header_csp, "", "Value of the Content-Security-Policy header"),
    F("http.header.disableServerHostname", FLAG_BOOL, header_disable_server_hostname, "false",
      "Whether to leave out the X-Server-Hostname header"),
    F("http.header.frameOptions", FLAG_STR, header_frame_options, "",
      "Value of the X-Frame-Options header"),
    F("http.header.hsts", FLAG_STR, header_hsts, "",
      "Value of the Strict-Transport-Security header"),
    F("http.idleConnTimeout", FLAG_DUR, idle_conn_timeout, "1m0s",
      "How long a connection may wait for its next request"),
    F("http.maxGracefulShutdownDuration", FLAG_DUR, max_graceful_shutdown_duration, "7s",
      "How long open requests may take when the process shuts down"),
    F("http.pathPrefix", FLAG_STR, path_prefix, "", "Prefix of all paths that are served"),
    F("http.shutdownDelay", FLAG_DUR, shutdown_delay, "0",
      "How long /health reports 'unhealthy' before the server stops"),
    F("httpAuth.password", FLAG_STR, auth_password, "",
      "Password of HTTP Basic authentication; see -httpAuth.username. May be file:///path or an "
      "http(s) URL"),
    F("httpAuth.username", FLAG_STR, auth_username, "",
      "User name of HTTP Basic authentication; without it and -httpAuth.password, there is none"),
    F("httpListenAddr", FLAG_STRS, http_listen_addr, NULL,
      "Addresses to serve HTTP on: HOST:PORT, or unix:PATH for a Unix socket; "
      "default " SERVER_FLAGS_LISTEN),
    F("httpListenAddr.useProxyProtocol", FLAG_BOOLS, use_proxy_protocol, NULL,
      "Whether connections to the corresponding -httpListenAddr begin with the header of the PROXY "
      "protocol, version 2"),
    F("metricsAuthKey", FLAG_STR, metrics_auth_key, "",
      "Key that requests for /metrics must give as 'authKey'; it overrides -httpAuth.*. May be "
      "file:///path or an http(s) URL"),
    F("mtls", FLAG_BOOLS, mtls, NULL,
      "Whether clients of the corresponding -httpListenAddr must present a valid certificate; "
      "needs -tls"),
    F("mtlsCAFile", FLAG_STRS, mtls_ca_file, NULL,
      "File with the authorities of clients' certificates at the corresponding -httpListenAddr; "
      "default: the system's"),
    F("pprofAuthKey", FLAG_STR, pprof_auth_key, "",
      "Key that requests for /debug/pprof/ must give as 'authKey'; it overrides -httpAuth.*. May "
      "be file:///path or an http(s) URL"),
    F("reloadAuthKey", FLAG_STR, reload_auth_key, "",
      "Key that requests for /-/reload must give as 'authKey'; it overrides -httpAuth.*. May be "
      "file:///path or an http(s) URL"),
    F("tls", FLAG_BOOLS, tls, NULL, "Whether to serve TLS at the corresponding -httpListenAddr"),
    F("tlsAutocertCacheDir", FLAG_STR, tls_autocert_cache_dir, "", "See -tlsAutocertHosts"),
    F("tlsAutocertEmail", FLAG_STR, tls_autocert_email, "", "See -tlsAutocertHosts"),
    F("tlsAutocertHosts", FLAG_STRS, tls_autocert_hosts, NULL,
      "Not supported: certificates are not fetched automatically"),
    F("tlsCertFile", FLAG_STRS, tls_cert_file, NULL,
      "File with the certificate of the corresponding -httpListenAddr; read again when it changes"),
    F("tlsCipherSuites", FLAG_STRS, tls_cipher_suites, NULL,
      "Cipher suites of TLS up to 1.2, by name or number; default: all secure ones"),
    F("tlsKeyFile", FLAG_STRS, tls_key_file, NULL,
      "File with the key of the corresponding -httpListenAddr; read again when it changes"),
    F("tlsMinVersion", FLAG_STRS, tls_min_version, NULL,
      "Minimum TLS version of the corresponding -httpListenAddr: TLS10, TLS11, TLS12 or TLS13; "
      "default TLS12"),
};

#undef F

const struct flag_table SERVER_FLAGS = {FLAGS, ARRAY_LEN(FLAGS)};

size_t server_flags_address_count(const struct server_flags *f)
{
    return MAX(f->http_listen_addr.count, 1);
}

str server_flags_address(const struct server_flags *f, size_t index)
{
    return f->http_listen_addr.count ? f->http_listen_addr.items[index] : S(SERVER_FLAGS_LISTEN);
}

bool server_flags_is_unix(const struct server_flags *f, size_t index, str *ret_path)
{
    str scheme;
    return str_cut(server_flags_address(f, index), ':', &scheme, ret_path) &&
           str_eq(scheme, S("unix"));
}

size_t server_flags_first_tcp(const struct server_flags *f)
{
    size_t index = 0;
    str path;
    while (index < server_flags_address_count(f) && server_flags_is_unix(f, index, &path))
        index++;
    return index;
}

// ---- checks ------------------------------------------------------------------------------------

static bool check_unix(const struct server_flags *f, size_t index, struct err *err)
{
    str address = server_flags_address(f, index), path;
    if (!server_flags_is_unix(f, index, &path))
        return true;
    if (path.n == 0)
        return err_set(err, ERR_INVALID, "-httpListenAddr=unix: needs the path of a socket");
    if (flag_bools_at(&f->tls, index) || flag_bools_at(&f->use_proxy_protocol, index))
        return err_set(err, ERR_INVALID,
                       "-httpListenAddr=%.*s cannot be combined with -tls or "
                       "-httpListenAddr.useProxyProtocol",
                       STR(address));
    return true;
}

bool server_flags_check(const struct server_flags *f, struct err *err)
{
    if (f->tls_autocert_hosts.count || f->tls_autocert_email.n || f->tls_autocert_cache_dir.n)
        return err_set(err, ERR_UNSUPPORTED,
                       "-tlsAutocertHosts, -tlsAutocertEmail and -tlsAutocertCacheDir are not "
                       "supported; get certificates in another way and name them by -tlsCertFile "
                       "and -tlsKeyFile");
    for (size_t i = 0; i < server_flags_address_count(f); i++) {
        if (!check_unix(f, i, err))
            return false;
        if (flag_bools_at(&f->mtls, i) && !flag_bools_at(&f->tls, i))
            return err_set(err, ERR_INVALID, "-mtls needs -tls for -httpListenAddr=%.*s",
                           STR(server_flags_address(f, i)));
    }
    return browser_check_ancestors(&f->frame_ancestors, err) ||
           err_wrap(err, "-http.frameAncestors");
}

static bool is_on_anywhere(const struct server_flags *f, const struct flag_bools *switches)
{
    for (size_t i = 0; i < server_flags_address_count(f); i++) {
        if (flag_bools_at(switches, i))
            return true;
    }
    return false;
}

bool server_flags_has_unused_file(const struct server_flags *f, const struct flag_strs *files,
                                  const struct flag_bools *switches)
{
    if (files->count == 1)
        return files->items[0].n > 0 && !is_on_anywhere(f, switches);
    for (size_t i = 0; i < server_flags_address_count(f); i++) {
        if (flag_strs_at(files, i).n > 0 && !flag_bools_at(switches, i))
            return true;
    }
    return false;
}

// ---- TLS ---------------------------------------------------------------------------------------

bool server_flags_has_tls(const struct server_flags *f, size_t index)
{
    return flag_bools_at(&f->tls, index);
}

static bool need_file(str path, struct err *err)
{
    // Go's error for an empty path.
    return path.n > 0 || err_set(err, ERR_NOT_FOUND, "open : no such file or directory");
}

static str key_file_at(const struct server_flags *f, size_t index)
{
    return path_without_secret(flag_strs_at(&f->tls_key_file, index), false);
}

bool server_flags_tls(const struct server_flags *f, size_t index, struct arena *mem,
                      struct tlsconf *ret, struct err *err)
{
    struct tlsconf conf = {
        .is_server = true,
        .cert.file = flag_strs_at(&f->tls_cert_file, index),
        .key.file = key_file_at(f, index),
    };
    if (flag_bools_at(&f->mtls, index)) {
        conf.client_auth = TLS_REQUIRE_AND_VERIFY;
        conf.ca.file = flag_strs_at(&f->mtls_ca_file, index);
    }
    if (!need_file(conf.cert.file, err) || !need_file(conf.key.file, err) ||
        !net_parse_cipher_suites(&f->tls_cipher_suites, mem, &conf.cipher_suites, err) ||
        !net_parse_tls_version(flag_strs_at(&f->tls_min_version, index), &conf.min_version, err))
        return false;
    *ret = conf;
    return true;
}

bool server_flags_wrap_tls(const struct server_flags *f, size_t index, struct err *err)
{
    defer(buf_done) struct buf suites = {.max = ERR_TEXT_BYTES};
    for (size_t i = 0; i < f->tls_cipher_suites.count; i++) {
        buf_put(&suites, i ? S(" ") : S(""));
        buf_put_quoted(&suites, f->tls_cipher_suites.items[i]);
    }
    return err_wrap(err,
                    "cannot load TLS cert from -tlsCertFile=\"%.*s\", -tlsKeyFile=\"%.*s\", "
                    "-tlsMinVersion=\"%.*s\", -tlsCipherSuites=[%.*s]",
                    STR(flag_strs_at(&f->tls_cert_file, index)), STR(key_file_at(f, index)),
                    STR(flag_strs_at(&f->tls_min_version, index)), STR(buf_str(&suites)));
}

str server_flags_path_prefix(const struct server_flags *s)
{
    str prefix = s->path_prefix;
    while (prefix.n && prefix.p[0] == '/')
        prefix = str_skip(prefix, 1);
    return str_trim_right(prefix, '/');
}
