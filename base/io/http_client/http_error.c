// SPDX-License-Identifier: Apache-2.0
// The error of a failed transfer, in the words of Go's client.
#include <errno.h>

#include "base/io/http_client/http_client_internal.h"

// Writes both ends of the connection: "127.0.0.1:5->127.0.0.1:9093".
static void put_ends(struct buf *b, const struct http_call *call)
{
    char *ip = NULL;
    long port = 0;
    struct addr local = {0};
    curl_easy_getinfo(call->transfer.easy, CURLINFO_LOCAL_IP, &ip);
    curl_easy_getinfo(call->transfer.easy, CURLINFO_LOCAL_PORT, &port);
    if (ip && addr_parse_ip(str_c(ip), &local)) {
        local.port = (uint16_t)port;
        buf_put_addr(b, &local);
        buf_put(b, S("->"));
    }
    struct addr peer = call->dial.addrs[0];
    curl_easy_getinfo(call->transfer.easy, CURLINFO_PRIMARY_IP, &ip);
    if (ip && addr_parse_ip(str_c(ip), &peer))
        peer.port = call->dial.addrs[0].port;
    buf_put_addr(b, &peer);
    buf_put_c(b, '\0');
}

static void explain_as(struct http_call *call, enum err_detail detail, const char *text)
{
    err_set(&call->err, ERR_NETWORK, "%s", text);
    err_refine(&call->err, detail);
}

static void explain_broken(struct http_call *call, const char *operation, int fallback)
{
    long errnum = 0;
    curl_easy_getinfo(call->transfer.easy, CURLINFO_OS_ERRNO, &errnum);
    defer(buf_done) struct buf ends = {0};
    put_ends(&ends, call);
    err_os(&call->err, ERR_NETWORK, errnum ? (int)errnum : fallback, "%s tcp %s: %s", operation,
           ends.p, operation);
}

// Sets the error and returns true if the proxy rejected the tunnel. For CONNECT, Go's error is the
// status text alone.
static bool explain_proxy(struct http_call *call)
{
    long code = 0;
    curl_easy_getinfo(call->transfer.easy, CURLINFO_HTTP_CONNECTCODE, &code);
    if (call->transfer.result == CURLE_PROXY) {
        err_set(&call->err, ERR_NETWORK, "socks connect tcp %.*s:%u->%.*s:%u: %s",
                STR(call->proxy.host), call->proxy.port, STR(call->request.url.host),
                call->request.url.port, call->transfer.error_text);
        return true;
    }
    if (!call->proxy.is_used || code == 0 || code / 100 == 2)
        return false;
    if (call->response.reason.n)
        err_set(&call->err, ERR_NETWORK, "%.*s", STR(call->response.reason));
    else
        err_set(&call->err, ERR_NETWORK, "unknown status code");
    return true;
}

// Sets the error for a failed TLS handshake: the server closed the connection, or OpenSSL rejected
// the server's messages.
static void explain_handshake(struct http_call *call)
{
    str text = str_c(call->transfer.error_text);
    if (str_contains(text, S("reset by peer")))
        explain_broken(call, "read", ECONNRESET);
    else if (str_contains(text, S("SSL_ERROR_SYSCALL")) || str_contains(text, S("unexpected eof")))
        explain_as(call, ERR_DETAIL_CUT_OFF, "EOF");
    else
        explain_as(call, ERR_DETAIL_TLS, "tls: handshake failure");
}

static void explain_result(struct http_call *call)
{
    char peer[ADDR_TEXT_BYTES];
    long errnum = 0;
    // Newer versions of curl report an unusable client key as a bad argument.
    if (call->transfer.result == CURLE_BAD_FUNCTION_ARGUMENT && call->conf &&
        httpconf_is_given(&call->conf->tls.key))
        call->transfer.result = CURLE_SSL_CERTPROBLEM;
    // Switching on an int: curl has a hundred codes, and the default is right for the rest.
    switch ((int)call->transfer.result) {
    case CURLE_COULDNT_CONNECT:
        curl_easy_getinfo(call->transfer.easy, CURLINFO_OS_ERRNO, &errnum);
        err_os(&call->err, ERR_NETWORK, errnum ? (int)errnum : ECONNREFUSED, "dial tcp %s: connect",
               addr_text(call->dial.addrs, peer));
        return;
    case CURLE_OPERATION_TIMEDOUT: // curl enforces only the connect timeout
        err_set(&call->err, ERR_TIMEOUT, "dial tcp %s: i/o timeout",
                addr_text(call->dial.addrs, peer));
        return;
    case CURLE_GOT_NOTHING:
        explain_as(call, ERR_DETAIL_CUT_OFF, "EOF");
        return;
    case CURLE_OK: // the connection ended within the headers
    case CURLE_PARTIAL_FILE:
        explain_as(call, ERR_DETAIL_CUT_OFF, "unexpected EOF");
        return;
    case CURLE_SEND_ERROR:
        explain_broken(call, "write", EPIPE);
        return;
    case CURLE_RECV_ERROR:
        explain_broken(call, "read", ECONNRESET);
        return;
    case CURLE_PEER_FAILED_VERIFICATION:
    case CURLE_SSL_CACERT_BADFILE:
    case CURLE_SSL_CERTPROBLEM:
        http_tls_explain(call);
        err_refine(&call->err, ERR_DETAIL_TLS);
        return;
    case CURLE_SSL_CONNECT_ERROR:
        explain_handshake(call);
        return;
    case CURLE_UNSUPPORTED_PROTOCOL: // HTTP/0.9
    case CURLE_WEIRD_SERVER_REPLY:
        err_set(&call->err, ERR_NETWORK,
                "net/http: HTTP/1.x transport connection broken: malformed HTTP response");
        return;
    case CURLE_BAD_CONTENT_ENCODING:
        err_set(&call->err, ERR_NETWORK, "gzip: invalid header");
        return;
    default:
        err_set(&call->err, ERR_NETWORK, "%s", curl_easy_strerror(call->transfer.result));
        return;
    }
}

void http_transfer_explain(struct http_call *call)
{
    if (call->err.code != ERR_NONE)
        return; // a callback has set the error
    if (explain_proxy(call))
        return;
    if (http_tls_explain_alert(call)) {
        err_refine(&call->err, ERR_DETAIL_TLS);
        return;
    }
    explain_result(call);
    bool is_dial = call->transfer.result == CURLE_COULDNT_CONNECT ||
                   call->transfer.result == CURLE_OPERATION_TIMEDOUT;
    if (call->proxy.is_used && is_dial)
        err_wrap(&call->err, "proxyconnect tcp");
}
