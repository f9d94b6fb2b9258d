// SPDX-License-Identifier: Apache-2.0
// The system's CAs: where they are, and whether they have changed.
#define BANNED_ALLOW_IMPURE // SSL_CERT_FILE, SSL_CERT_DIR and their directories are read here
#include <dirent.h>
#include <sys/stat.h>

#include "base/core/hash.h"
#include "base/env/files.h"
#include "base/io/tls/tls.h"
#include "base/io/tls/tls_trust.h"

#define FILE_BYTES_MAX ((size_t)16 << 20)

static const char *const BUNDLES[] = {
    "/etc/ssl/certs/ca-certificates.crt",
    "/etc/pki/tls/certs/ca-bundle.crt",
    "/etc/ssl/ca-bundle.pem",
    "/etc/pki/tls/cacert.pem",
    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
    "/etc/ssl/cert.pem",
};
#define DIRECTORIES "/etc/ssl/certs:/etc/pki/tls/certs"

// ---- changes -------------------------------------------------------------------------------

static uint64_t add_stamp(uint64_t stamp, str path)
{
    const struct tls_stamp one = tls_stamp_of(path);
    return hash_seeded(stamp, str_from(&one, sizeof(one)));
}

static bool has_changed(const struct tls_trusts *all)
{
    uint64_t stamp = 0;
    for (str rest = buf_str(&all->system_paths), path; str_cut(rest, '\0', &path, &rest);)
        stamp = add_stamp(stamp, path);
    return stamp != all->system_stamp;
}

// Adds a path to those that are checked for changes. Call it before reading the path, so that a
// concurrent change is noticed.
static void watch(struct tls_trusts *all, str path)
{
    all->system_stamp = add_stamp(all->system_stamp, path);
    buf_put(&all->system_paths, path);
    buf_put_c(&all->system_paths, '\0');
}

// ---- reading -------------------------------------------------------------------------------

struct reader {
    struct env_uv *env;
    struct buf pem;
    struct map seen; // certificates read so far; a directory usually repeats the bundle
};

static bool read_file(struct reader *r, str path)
{
    defer(buf_done) struct buf text = {0};
    struct err err = ERR_INIT;
    watch(r->env->trusts, path);
    if (!env_file_read(&r->env->env, path, FILE_BYTES_MAX, &text, &err))
        return false;
    for (str rest = buf_str(&text), block; tls_trust_next_certificate(&rest, &block);) {
        uint64_t hash = xxh64(block);
        if (map_find(&r->seen, hash, map_eq_any, NULL))
            continue;
        map_insert(&r->seen, hash, r);
        buf_put(&r->pem, block);
        buf_put_c(&r->pem, '\n');
    }
    return true;
}

// Skips links within the directory, such as OpenSSL's hashed names: their targets are read anyway.
static bool is_worth_reading(const char *path)
{
    char target[256];
    struct stat st;
    ssize_t n = readlink(path, target, sizeof(target));
    return (n <= 0 || memchr(target, '/', (size_t)n)) &&
           (stat(path, &st) != 0 || S_ISREG(st.st_mode));
}

static void read_directory(struct reader *r, str directory)
{
    defer(arena_done) struct arena mem = {0};
    struct dirent **entries = NULL;
    watch(r->env->trusts, directory);
    int count = scandir(arena_c(&mem, directory), &entries, NULL, alphasort);
    for (int i = 0; i < count; i++) {
        str path = arena_printf(&mem, "%.*s/%s", STR(directory), entries[i]->d_name);
        if (is_worth_reading(path.p))
            read_file(r, path);
        free(entries[i]);
    }
    free(entries);
}

static void read_all(struct reader *r)
{
    str file = str_c(getenv("SSL_CERT_FILE")), directories = str_c(getenv("SSL_CERT_DIR"));
    if (file.n && !read_file(r, file))
        log_warn(&r->env->env.log, "Cannot read SSL_CERT_FILE", LOG_STR("file", file));
    for (size_t i = 0; !file.n && i < ARRAY_LEN(BUNDLES); i++) {
        if (read_file(r, str_c(BUNDLES[i])))
            break;
    }
    for (str rest = directories.n ? directories : S(DIRECTORIES), directory; rest.n;) {
        str_cut(rest, ':', &directory, &rest);
        read_directory(r, directory);
    }
}

static void reload(struct env_uv *e, struct tls_trusts *all)
{
    struct reader r = {.env = e};
    buf_clear(&all->system_paths);
    all->system_stamp = 0;
    read_all(&r);
    tls_trust_unref(all->system);
    all->system = tls_trust_of_pem(e, buf_str(&r.pem));
    buf_done(&r.pem);
    map_done(&r.seen);
}

struct tls_trust *tls_trust_of_system(struct env_uv *e)
{
    struct tls_trusts *all = tls_trusts_of(e);
    if (!all->system || loop_now(e) - all->checked_at >= TLS_TRUST_CHECK_INTERVAL) {
        all->checked_at = loop_now(e);
        if (!all->system || has_changed(all))
            reload(e, all);
    }
    return tls_trust_ref(all->system);
}
