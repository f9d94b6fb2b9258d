// SPDX-License-Identifier: Apache-2.0
// Serves the files of ui/ and docs/, which are embedded in the program.
#include "alertmanager/api/web.h"
#include "base/manual/manual.h"
#include "base/service/browser.h"
#include "base/text/web/assets.h"

extern const struct asset ALERTMANAGER_UI[]; // generated from ui/ by the build

// A file with a version in its URL may be cached forever. Other files must not be cached.
static size_t put_caching(struct http_header *headers, bool is_versioned)
{
    if (is_versioned) {
        headers[0] =
            (struct http_header){S("Cache-Control"), S("public, max-age=31536000, immutable")};
        return 1;
    }
    headers[0] = (struct http_header){S("Cache-Control"), S("no-cache, no-store, must-revalidate")};
    headers[1] = (struct http_header){S("Pragma"), S("no-cache")};
    headers[2] = (struct http_header){S("Expires"), S("0")};
    return 3;
}

static void serve_asset(struct web_request *r, const struct asset *a)
{
    if (!a) {
        web_reply_error(r, 404, S("404 page not found"));
        return;
    }
    struct http_header headers[7];
    size_t count = put_caching(headers, str_starts(str_c(a->path), S("assets/")));
    headers[count++] = (struct http_header){S("Content-Type"), str_c(a->content_type)};
    headers[count++] = (struct http_header){S("Vary"), S("Accept-Encoding")};
    if (str_starts(str_c(a->content_type), S("text/html")))
        headers[count++] = browser_frame_policy(&r->am->opt.web_frame_ancestors, r->x->mem);
    bool is_gzip =
        a->gzip.n > 0 && accept_encoding_allows(web_header(r, S("Accept-Encoding")), S("gzip"));
    if (is_gzip)
        headers[count++] = (struct http_header){S("Content-Encoding"), S("gzip")};
    web_reply(r, &(struct http_reply){.status = 200,
                                      .headers = headers,
                                      .header_count = count,
                                      .body = is_gzip ? a->gzip : a->raw});
}

void web_serve_page(struct web_request *r)
{
    str path = str_skip(r->path, 1);
    serve_asset(r, asset_find(ALERTMANAGER_UI, path.n ? path : S("index.html")));
}

void web_serve_manual(struct web_request *r)
{
    str path = str_skip(r->path, strlen("/manual/"));
    serve_asset(r, manual_find(path, r->x->mem));
}
