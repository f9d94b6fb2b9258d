// SPDX-License-Identifier: Apache-2.0
// Certificates: what is trusted, what is shown, and what it means when they do not fit. The texts
// are those of Go's crypto/tls and crypto/x509.
#include "base/io/http_tls.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "base/core/alloc.h"
#include "base/io/http_client_internal.h"
#include "base/io/tls_trust.h"

#define VERIFY_NOT_ASKED 1 // curl's result where the chain was fine and the name was not

// ---- what is loaded ----------------------------------------------------------------------------

enum { FILE_CA, FILE_CERT, FILE_KEY };

static bool load(struct http_call *call, size_t which, const struct httpconf_secret *s)
{
    static const char *const WORDS[] = {"unable to read CA cert",
                                        "unable to read specified client cert",
                                        "unable to read specified client key"};
    static const char *const WORDS_VM[] = {"cannot load root CAs: cannot read `ca_file`",
                                           "cannot load TLS certificate: cannot read `cert_file`",
                                           "cannot load TLS certificate: cannot read `key_file`"};
    if (s->file.n == 0)
        return true;
    struct http_file *file = http_file_get(&call->client->auth->files, s->file);
    call->tls.files[which] = file;
    if (file->err.code == ERR_NONE)
        return true;
    call->err = file->err;
    if (call->conf->dialect == HTTPCONF_VM)
        return err_wrap(&call->err, "%s", WORDS_VM[which]);
    err_wrap(&call->err, "unable to read file %.*s", STR(s->file));
    return err_wrap(&call->err, "%s", WORDS[which]);
}

bool http_tls_load(struct http_call *call)
{
    const struct httpconf_tls *tls = &call->conf->tls;
    if (tls->min_version && tls->max_version && tls->max_version < tls->min_version)
        return err_set(&call->err, ERR_INVALID,
                       "tls_config.max_version must be greater than or equal to "
                       "tls_config.min_version if both are specified");
    return load(call, FILE_CA, &tls->ca) && load(call, FILE_CERT, &tls->cert) &&
           load(call, FILE_KEY, &tls->key);
}

void http_tls_unload(struct http_call *call)
{
    for (size_t i = 0; i < ARRAY_LEN(call->tls.files); i++)
        http_file_unref(take(&call->tls.files[i]));
}

// ---- what curl is told -------------------------------------------------------------------------

static str material(const struct http_call *call, size_t which, const struct httpconf_secret *s)
{
    return call->tls.files[which] ? buf_str(&call->tls.files[which]->content) : s->text;
}

// curl compares blobs by their bytes when it looks for a connection to reuse: a rotated certificate
// gets a connection of its own.
static void set_blob(CURL *easy, CURLoption option, CURLoption proxy_option, str pem)
{
    if (pem.n == 0)
        return;
    struct curl_blob blob = {(void *)(uintptr_t)pem.p, pem.n, CURL_BLOB_NOCOPY};
    curl_easy_setopt(easy, option, &blob);
    curl_easy_setopt(easy, proxy_option, &blob);
}

static void set_versions(CURL *easy, const struct httpconf_tls *tls)
{
    static const long MIN_VERSIONS[] = {CURL_SSLVERSION_TLSv1_2, CURL_SSLVERSION_TLSv1_0,
                                        CURL_SSLVERSION_TLSv1_1, CURL_SSLVERSION_TLSv1_2,
                                        CURL_SSLVERSION_TLSv1_3};
    static const long MAX_VERSIONS[] = {CURL_SSLVERSION_MAX_DEFAULT, CURL_SSLVERSION_MAX_TLSv1_0,
                                        CURL_SSLVERSION_MAX_TLSv1_1, CURL_SSLVERSION_MAX_TLSv1_2,
                                        CURL_SSLVERSION_MAX_TLSv1_3};
    long versions = MIN_VERSIONS[tls->min_version] | MAX_VERSIONS[tls->max_version];
    curl_easy_setopt(easy, CURLOPT_SSLVERSION, versions);
    curl_easy_setopt(easy, CURLOPT_PROXY_SSLVERSION, versions);
    // OpenSSL's default security level has no cipher left for the old versions.
    if (tls->min_version == HTTPCONF_TLS10 || tls->min_version == HTTPCONF_TLS11)
        curl_easy_setopt(easy, CURLOPT_SSL_CIPHER_LIST, "DEFAULT:@SECLEVEL=0");
}

// The name in the certificate is not the host's: curl takes it from the URL, so the URL names the
// expected one, and the connection goes to the host all the same.
static void set_server_name(struct http_call *call, str name)
{
    CURLU *u = curl_url();
    char *url = NULL, *host = NULL, *port = NULL;
    bool is_ipv6 = str_find(name, ':') != STR_NONE;
    str expected =
        arena_printf(&call->mem, is_ipv6 ? "[%.*s]" : "%.*s", STR(name)); // as a URL has it
    if (u &&
        curl_url_set(u, CURLUPART_URL, call->request.url.text, CURLU_PATH_AS_IS) == CURLUE_OK &&
        curl_url_get(u, CURLUPART_HOST, &host, 0) == CURLUE_OK &&
        curl_url_set(u, CURLUPART_HOST, expected.p, 0) == CURLUE_OK &&
        curl_url_get(u, CURLUPART_URL, &url, 0) == CURLUE_OK) {
        bool has_port = curl_url_get(u, CURLUPART_PORT, &port, 0) == CURLUE_OK;
        curl_easy_setopt(call->transfer.easy, CURLOPT_URL, url);
        str to = arena_printf(&call->mem, "::%s:%u", host, call->request.url.port);
        http_list_add(&call->transfer.connect_list, to.p);
        curl_easy_setopt(call->transfer.easy, CURLOPT_CONNECT_TO, call->transfer.connect_list);
        if (!http_header_find(call->request.headers, call->request.header_count, S("Host")).n)
            call->transfer.host_line = arena_printf(&call->mem, "Host: %s%s%s", host,
                                                    has_port ? ":" : "", has_port ? port : "")
                                           .p;
    }
    curl_free(url);
    curl_free(host);
    curl_free(port);
    curl_url_cleanup(u);
}

// curl compares the names afterwards, and does not say which ones the certificate has.
static void on_handshake_step(const SSL *ssl, int where, UNUSED int result)
{
    SSL_CTX *context = SSL_get_SSL_CTX(ssl);
    struct http_call *call = SSL_CTX_get_app_data(context);
    if (!call || !(where & SSL_CB_HANDSHAKE_DONE))
        return;
    SSL_CTX_set_app_data(context, NULL); // the connection outlives the call
    X509_free(call->tls.certificate);
    call->tls.certificate = SSL_get_peer_certificate(ssl);
}

// Without a call this is a renegotiation, which has to do with the CAs that are parsed.
static int on_chain(X509_STORE_CTX *verification, void *context)
{
    const struct http_call *call = SSL_CTX_get_app_data((SSL_CTX *)context);
    STACK_OF(X509) *chain = X509_STORE_CTX_get0_untrusted(verification); // with the leaf
    for (int i = 0; call && i < sk_X509_num(chain); i++)
        tls_anchors_prepare(tls_trust_openssl(call->tls.trust), sk_X509_value(chain, i));
    ERR_set_mark(); // curl would report a wrong signature as a broken handshake
    int result = X509_verify_cert(verification);
    ERR_pop_to_mark();
    return result > 0;
}

// For each new connection, to a proxy too.
static CURLcode on_tls_context(UNUSED CURL *easy, void *context, void *owner)
{
    struct http_call *call = owner;
    const struct tls_anchors *anchors = tls_trust_openssl(call->tls.trust);
    if (anchors->count == 0 && call->conf && httpconf_is_given(&call->conf->tls.ca))
        return CURLE_SSL_CACERT_BADFILE;
    SSL_CTX_set_app_data(context, call);
    SSL_CTX_set_info_callback(context, on_handshake_step);
    SSL_CTX_set_cert_verify_callback(context, on_chain, context);
    return SSL_CTX_set1_verify_cert_store(context, anchors->store) ? CURLE_OK : CURLE_OUT_OF_MEMORY;
}

// curl would parse the CAs for each connection, so it gets none. But it must not reuse a connection
// or resume a session that other CAs have verified, and it compares CA directories for that. So it
// gets a directory that is named after the CAs and cannot exist.
static void set_trust(struct http_call *call, const struct httpconf_tls *tls)
{
    CURL *easy = call->transfer.easy;
    curl_easy_setopt(easy, CURLOPT_CAINFO, NULL);
    curl_easy_setopt(easy, CURLOPT_PROXY_CAINFO, NULL);
    if (tls->insecure_skip_verify) {
        curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, 0L);
        curl_easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, 0L);
        curl_easy_setopt(easy, CURLOPT_PROXY_SSL_VERIFYPEER, 0L);
        curl_easy_setopt(easy, CURLOPT_PROXY_SSL_VERIFYHOST, 0L);
        return;
    }
    call->tls.trust = httpconf_is_given(&tls->ca)
                          ? tls_trust_of_pem(call->env, material(call, FILE_CA, &tls->ca))
                          : tls_trust_of_system(call->env);
    str directory = arena_printf(&call->mem, "/dev/null/%s", tls_trust_id(call->tls.trust));
    curl_easy_setopt(easy, CURLOPT_CAPATH, directory.p);
    curl_easy_setopt(easy, CURLOPT_PROXY_CAPATH, directory.p);
    curl_easy_setopt(easy, CURLOPT_SSL_CTX_FUNCTION, on_tls_context);
    curl_easy_setopt(easy, CURLOPT_SSL_CTX_DATA, call);
}

void http_tls_setup(struct http_call *call)
{
    static const struct httpconf_tls DEFAULT = {0};
    CURL *easy = call->transfer.easy;
    const struct httpconf_tls *tls = call->conf ? &call->conf->tls : &DEFAULT;
    set_versions(easy, tls);
    set_trust(call, tls);
    if (!call->conf)
        return;
    set_blob(easy, CURLOPT_SSLCERT_BLOB, CURLOPT_PROXY_SSLCERT_BLOB,
             material(call, FILE_CERT, &tls->cert));
    set_blob(easy, CURLOPT_SSLKEY_BLOB, CURLOPT_PROXY_SSLKEY_BLOB,
             material(call, FILE_KEY, &tls->key));
    curl_easy_setopt(easy, CURLOPT_KEYPASSWD, ""); // an encrypted key fails; nobody is asked
    curl_easy_setopt(easy, CURLOPT_PROXY_KEYPASSWD, "");
    if (tls->server_name.n && call->request.url.is_https)
        set_server_name(call, tls->server_name);
}

void http_tls_clear(struct http_call *call)
{
    tls_trust_unref(take(&call->tls.trust));
    X509_free(take(&call->tls.certificate));
}

// ---- what went wrong ---------------------------------------------------------------------------

static str expected_name(const struct http_call *call)
{
    bool is_other = call->conf && call->conf->tls.server_name.n;
    return is_other ? call->conf->tls.server_name : call->request.url.host;
}

static void put_name(struct buf *b, const GENERAL_NAME *name)
{
    const ASN1_STRING *value = name->type == GEN_DNS ? name->d.dNSName : name->d.iPAddress;
    str bytes = str_from(ASN1_STRING_get0_data(value), (size_t)ASN1_STRING_length(value));
    if (name->type == GEN_DNS) {
        buf_put(b, bytes);
    } else if (bytes.n == 4 || bytes.n == 16) {
        struct addr ip = {.ip_bytes = (uint8_t)bytes.n};
        memcpy(ip.ip, bytes.p, bytes.n);
        buf_put_ip(b, &ip);
    }
}

// The certificate's names of one type, "a, b"; returns their number.
static size_t put_names(struct buf *b, const X509 *certificate, int type)
{
    size_t count = 0;
    GENERAL_NAMES *names =
        certificate ? X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL) : NULL;
    for (int i = 0; i < sk_GENERAL_NAME_num(names); i++) {
        const GENERAL_NAME *name = sk_GENERAL_NAME_value(names, i);
        if (name->type != type)
            continue;
        buf_put(b, count++ ? S(", ") : S(""));
        put_name(b, name);
    }
    GENERAL_NAMES_free(names);
    return count;
}

static void explain_name(struct http_call *call, const char *begin)
{
    struct addr ip;
    str wanted = expected_name(call);
    bool is_ip = addr_parse_ip(wanted, &ip);
    struct buf list = {.max = 1024};
    size_t count = put_names(&list, call->tls.certificate, is_ip ? GEN_IPADD : GEN_DNS);
    if (count)
        err_set(&call->err, ERR_NETWORK, "%s certificate is valid for %.*s, not %.*s", begin,
                STR(buf_str(&list)), STR(wanted));
    else if (is_ip)
        err_set(&call->err, ERR_NETWORK,
                "%s cannot validate certificate for %.*s because it doesn't contain any IP SANs",
                begin, STR(wanted));
    else
        err_set(&call->err, ERR_NETWORK,
                "%s certificate is not valid for any names, but wanted to match %.*s", begin,
                STR(wanted));
    buf_done(&list);
}

static void explain_verdict(struct http_call *call)
{
    static const char BEGIN[] = "tls: failed to verify certificate: x509:";
    long verdict = 0;
    curl_easy_getinfo(call->transfer.easy, CURLINFO_SSL_VERIFYRESULT, &verdict);
    if (verdict == X509_V_OK)
        curl_easy_getinfo(call->transfer.easy, CURLINFO_PROXY_SSL_VERIFYRESULT, &verdict);
    switch (verdict) {
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
        err_set(&call->err, ERR_NETWORK, "%s certificate signed by unknown authority", BEGIN);
        return;
    case X509_V_ERR_CERT_NOT_YET_VALID:
    case X509_V_ERR_CERT_HAS_EXPIRED:
        err_set(&call->err, ERR_NETWORK, "%s certificate has expired or is not yet valid", BEGIN);
        return;
    case X509_V_ERR_INVALID_PURPOSE:
        err_set(&call->err, ERR_NETWORK, "%s certificate specifies an incompatible key usage",
                BEGIN);
        return;
    case X509_V_OK:
    case VERIFY_NOT_ASKED:
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
        explain_name(call, BEGIN);
        return;
    default:
        err_set(&call->err, ERR_NETWORK, "%s verification error %ld", BEGIN, verdict);
        return;
    }
}

// "file /etc/ca.pem", "inline"
static str source(struct http_call *call, const struct httpconf_secret *s)
{
    return s->file.n ? arena_printf(&call->mem, "file %.*s", STR(s->file)) : S("inline");
}

void http_tls_explain(struct http_call *call)
{
    const struct httpconf_tls *tls = call->conf ? &call->conf->tls : NULL;
    if (call->transfer.result == CURLE_SSL_CACERT_BADFILE && tls && httpconf_is_given(&tls->ca))
        err_set(&call->err, ERR_INVALID, "unable to use specified CA cert %.*s",
                STR(source(call, &tls->ca)));
    else if (call->transfer.result == CURLE_SSL_CERTPROBLEM && tls)
        err_set(&call->err, ERR_INVALID,
                "unable to use specified client cert (%.*s) & key (%.*s): tls: they are not a "
                "certificate and its private key in PEM",
                STR(source(call, &tls->cert)), STR(source(call, &tls->key)));
    else
        explain_verdict(call);
}

// OpenSSL's "…::tlsv13 alert certificate required, errno 0" in curl's own words.
bool http_tls_explain_alert(struct http_call *call)
{
    static const struct {
        const char *openssl, *go;
    } ALERTS[] = {
        {"unknown ca", "unknown certificate authority"},
        {"protocol version", "protocol version not supported"},
        {"certificate expired", "expired certificate"},
        {"certificate revoked", "revoked certificate"},
        {"certificate unknown", "unknown certificate"},
        {"inappropriate fallback", "inappropriate fallback"},
    };
    str text = str_c(call->transfer.error_text);
    if (str_find_str(text, S("wrong version number")) != STR_NONE ||
        str_find_str(text, S("packet length too long")) != STR_NONE) {
        err_set(&call->err, ERR_NETWORK,
                call->client->saw_plain_response
                    ? "http: server gave HTTP response to HTTPS client"
                    : "tls: first record does not look like a TLS handshake");
        return true;
    }
    size_t at = str_find_str(text, S(" alert "));
    if (str_find_str(text, S("SSL routines")) == STR_NONE || at == STR_NONE)
        return false;
    str alert, rest;
    str_cut(str_skip(text, at + strlen(" alert ")), ',', &alert, &rest);
    for (size_t i = 0; i < ARRAY_LEN(ALERTS); i++) {
        if (str_eq(alert, str_c(ALERTS[i].openssl)))
            alert = str_c(ALERTS[i].go);
    }
    err_set(&call->err, ERR_NETWORK, "remote error: tls: %.*s", STR(alert));
    return true;
}
