// SPDX-License-Identifier: Apache-2.0
// Errors of OpenSSL are taken off its queue: libcurl would report them as the handshake's.
#include "base/io/tls_anchors.h"

#include <openssl/err.h>
#include <openssl/pem.h>

#include "base/core/alloc.h"

struct anchor {
    X509_NAME *subject;
    unsigned char *der; // NULL: it has been parsed
    long der_bytes;
};

static struct anchor *anchor_at(const struct tls_anchors *all, size_t i)
{
    return (struct anchor *)(void *)all->items.p + i;
}

void tls_anchors_init(struct tls_anchors *all)
{
    *all = (struct tls_anchors){.store = X509_STORE_new()};
    if (!all->store)
        panic("out of memory for a trust store");
    // As in Go, any certificate of the set ends a chain, not only a root.
    X509_STORE_set_flags(all->store, X509_V_FLAG_TRUSTED_FIRST | X509_V_FLAG_PARTIAL_CHAIN);
}

void tls_anchors_done(struct tls_anchors *all)
{
    for (size_t i = 0; i < all->count; i++) {
        X509_NAME_free(anchor_at(all, i)->subject);
        OPENSSL_free(anchor_at(all, i)->der);
    }
    buf_done(&all->items);
    X509_STORE_free(all->store);
}

// RFC 5280 §4.1: { { [0] version, serial, algorithm, issuer, validity, subject, … } … }, where the
// version is optional. NULL: malformed.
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

static void parse(struct tls_anchors *all, struct anchor *a)
{
    unsigned char *der = take(&a->der);
    const unsigned char *at = der;
    ERR_set_mark();
    X509 *certificate = d2i_X509_AUX(NULL, &at, a->der_bytes);
    if (certificate && X509_STORE_add_cert(all->store, certificate))
        tls_anchors_prepare(all, certificate);
    X509_free(certificate);
    OPENSSL_free(der);
    ERR_pop_to_mark();
}

void tls_anchors_prepare(struct tls_anchors *all, const X509 *certificate)
{
    for (size_t i = 0; i < all->count; i++) {
        struct anchor *a = anchor_at(all, i);
        if (a->der && (X509_NAME_cmp(a->subject, X509_get_issuer_name(certificate)) == 0 ||
                       X509_NAME_cmp(a->subject, X509_get_subject_name(certificate)) == 0))
            parse(all, a);
    }
}
