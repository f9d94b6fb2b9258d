// SPDX-License-Identifier: Apache-2.0
// This file removes its errors from OpenSSL's error queue. Otherwise libcurl would report them as
// errors of the handshake.
#include "base/io/tls/tls_anchors.h"

#include <openssl/err.h>
#include <openssl/pem.h>

#include "base/core/alloc.h"

struct anchor {
    X509_NAME *subject;
    unsigned char *der; // NULL once it has been parsed
    long der_bytes;
    X509 *certificate; // NULL: not parsed yet, or damaged
};

static struct anchor *anchor_at(const struct tls_anchors *all, size_t i)
{
    return (struct anchor *)(void *)all->items.p + i;
}

void tls_anchors_init(struct tls_anchors *all)
{
    *all = (struct tls_anchors){0};
    if (uv_mutex_init(&all->lock) != 0)
        panic("cannot make a lock for a trust store");
}

void tls_anchors_done(struct tls_anchors *all)
{
    for (size_t i = 0; i < all->count; i++) {
        X509_NAME_free(anchor_at(all, i)->subject);
        OPENSSL_free(anchor_at(all, i)->der);
        X509_free(anchor_at(all, i)->certificate);
    }
    buf_done(&all->items);
    uv_mutex_destroy(&all->lock);
}

// Extracts the subject from a DER certificate, or returns NULL if that is malformed. RFC 5280 §4.1:
// { { optional [0] version, serial, algorithm, issuer, validity, subject, … } … }.
static X509_NAME *read_subject(const unsigned char *at, long bytes)
{
    enum { ENCLOSING = 2, BEFORE_SUBJECT = 4, MALFORMED = 0x80 };
    const unsigned char *end = at + bytes;
    for (int passed = 0; passed < ENCLOSING + BEFORE_SUBJECT;) {
        long length;
        int tag, class;
        if (ASN1_get_object(&at, &length, &tag, &class, end - at) & MALFORMED)
            return NULL;
        at += passed < ENCLOSING ? 0 : length;
        passed += class == V_ASN1_UNIVERSAL;
    }
    return d2i_X509_NAME(NULL, &at, end - at);
}

void tls_anchors_add(struct tls_anchors *all, str pem_block)
{
    struct anchor a = {0};
    char *label = NULL, *headers = NULL;
    ERR_set_mark();
    BIO *in = BIO_new_mem_buf(pem_block.p, (int)pem_block.n);
    if (in && PEM_read_bio(in, &label, &headers, &a.der, &a.der_bytes))
        a.subject = read_subject(a.der, a.der_bytes);
    if (a.subject) {
        buf_put(&all->items, str_from(&a, sizeof(a)));
        all->count++;
    } else {
        OPENSSL_free(a.der);
    }
    OPENSSL_free(label);
    OPENSSL_free(headers);
    BIO_free(in);
    ERR_pop_to_mark();
}

static X509 *parse(struct tls_anchors *all, struct anchor *a)
{
    uv_mutex_lock(&all->lock);
    if (a->der) {
        const unsigned char *at = a->der;
        a->certificate = d2i_X509_AUX(NULL, &at, a->der_bytes);
        OPENSSL_free(take(&a->der));
        all->parsed_count++;
    }
    uv_mutex_unlock(&all->lock);
    return a->certificate;
}

X509 *tls_anchors_next(struct tls_anchors *all, const X509_NAME *subject, size_t *cursor)
{
    while (*cursor < all->count) {
        struct anchor *a = anchor_at(all, (*cursor)++);
        if (X509_NAME_cmp(a->subject, subject) == 0 && parse(all, a))
            return a->certificate;
    }
    return NULL;
}

static bool digest_pair(const X509 *certificate, const X509 *issuer, uint8_t ret[SHA256_BYTES])
{
    uint8_t both[2][SHA256_BYTES];
    if (!X509_digest(certificate, EVP_sha256(), both[0], NULL) ||
        !X509_digest(issuer, EVP_sha256(), both[1], NULL))
        return false;
    sha256(str_from(both, sizeof(both)), ret);
    return true;
}

bool tls_anchors_verify(struct tls_anchors *all, X509 *certificate, const X509 *issuer)
{
    uint8_t digest[SHA256_BYTES];
    EVP_PKEY *key = X509_get0_pubkey(issuer);
    if (!key || !digest_pair(certificate, issuer, digest))
        return false;
    uint8_t *slot = all->signatures[digest[0] % TLS_SIGNATURES_MAX];
    uv_mutex_lock(&all->lock);
    bool is_known = memcmp(slot, digest, sizeof(digest)) == 0;
    uv_mutex_unlock(&all->lock);
    if (is_known)
        return true;
    if (X509_verify(certificate, key) != 1)
        return false;
    uv_mutex_lock(&all->lock);
    memcpy(slot, digest, sizeof(digest));
    all->verified_count++;
    uv_mutex_unlock(&all->lock);
    return true;
}
