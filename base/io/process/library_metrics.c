// SPDX-License-Identifier: Apache-2.0
#define BANNED_ALLOW_IMPURE
#include "base/io/process/library_metrics.h"

#include <ares.h>
#include <cjson/cJSON.h>
#include <curl/curl.h>
#include <gnutls/gnutls.h>
#include <idn2.h>
#include <microhttpd.h>
#include <openssl/crypto.h>
#include <protobuf-c/protobuf-c.h>
#include <sodium/version.h>
#include <uv.h>
#include <yaml.h>
#include <zlib.h>
#include <zstd.h>
#ifdef TOCSIN_STATIC
#include <nghttp2/nghttp2ver.h>
#endif
#ifdef __GLIBC__
#include <gnu/libc-version.h>
#endif

#include "base/env/files.h"
#include "base/metrics/metric_table.h"

#define PACKAGE_LIST_BYTES 16384 // an image's list takes about a tenth

extern const char PACKAGES_BUILT_IN[] __attribute__((weak)); // base/static/start.c

// For libraries that an idle server hardly uses. The headers of a static program have the right
// version, and a call would only make more of its code resident.
#ifdef TOCSIN_STATIC
#define VERSION_OF(header, library) (header)
#else
#define VERSION_OF(header, library) (library)
#endif

static void add_libraries(struct metrics *m)
{
    library_metrics_add(m, "c-ares", VERSION_OF(ARES_VERSION_STR, ares_version(NULL)));
    library_metrics_add(m, "cjson", cJSON_Version());
    library_metrics_add(m, "curl",
                        VERSION_OF(LIBCURL_VERSION, curl_version_info(CURLVERSION_NOW)->version));
#ifdef __GLIBC__
    library_metrics_add(m, "glibc", gnu_get_libc_version());
#endif
    library_metrics_add(m, "gnutls", gnutls_check_version(NULL));
    library_metrics_add(m, "libidn2", VERSION_OF(IDN2_VERSION, idn2_check_version(NULL)));
    library_metrics_add(m, "libmicrohttpd", MHD_get_version());
    library_metrics_add(m, "libsodium", sodium_version_string());
    library_metrics_add(m, "libuv", uv_version_string());
    library_metrics_add(m, "libyaml", yaml_get_version_string());
    library_metrics_add(
        m, "nghttp2",
        VERSION_OF(NGHTTP2_VERSION, curl_version_info(CURLVERSION_NOW)->nghttp2_version));
    library_metrics_add(m, "openssl",
                        VERSION_OF(OPENSSL_VERSION_STR, OpenSSL_version(OPENSSL_VERSION_STRING)));
    library_metrics_add(m, "protobuf-c", VERSION_OF(PROTOBUF_C_VERSION, protobuf_c_version()));
    library_metrics_add(m, "zlib", VERSION_OF(ZLIB_VERSION, zlibVersion()));
    library_metrics_add(m, "zstd", VERSION_OF(ZSTD_VERSION_STRING, ZSTD_versionString()));
}

static void add_packages(struct metrics *m, str list)
{
    struct metric_family *family = metrics_emptied(
        m, METRIC_GAUGE, "tocsin_package_info", "package,version",
        "A Debian package that the image or the static program contains, with the value 1.");
    str line, package;
    while (str_cut(list, '\n', &line, &list)) {
        if (!str_cut(line, ' ', &package, &line))
            continue;
        metric_set(metric_get(family, (str[]){package, str_take_until(&line, ' ')}), 1);
    }
}

void library_metrics_expose(struct metrics *m, struct env *env, str packages_path)
{
    defer(buf_done) struct buf list = {0};
    add_libraries(m);
    bool was_limited = env_limit_file_waits(env, false); // the file is in the image, on no volume
    if (PACKAGES_BUILT_IN)
        buf_put(&list, str_c(PACKAGES_BUILT_IN));
    else if (!env_file_read_bytes(env, packages_path, PACKAGE_LIST_BYTES, &list, NULL))
        list.n = 0;
    env_limit_file_waits(env, was_limited);
    add_packages(m, buf_str(&list));
}

void library_metrics_add(struct metrics *m, const char *library, const char *version)
{
    if (!version)
        return; // curl may be built without nghttp2
    metrics_set(m,
                &GAUGE("tocsin_library_info", 1,
                       "A linked library and the version that it reports, with the value 1."),
                1, "library,version", (str[]){str_c(library), str_c(version)});
}
