// SPDX-License-Identifier: Apache-2.0
// Candidate certificate paths are built from the leaf upwards by issuer name, and each is checked
// from the trusted certificate downwards.
#define BANNED_ALLOW_IMPURE // certificates expire by the real clock, on any thread
#include "base/io/tls/tls_policy.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include "base/core/time.h"
#include "base/io/tls/tls_names.h"
#include "base/io/tls/tls_trust.h"

#define SECURITY_BITS_MIN 80 // the strength of 1,024-bit RSA; SHA-1 has 63

struct search {
    const struct tls_policy *policy;
    STACK_OF(X509) * sent;
    time_t now;
    enum tls_name_match name_match;
    bool follows_key_ids;
    int steps_left;
    X509 *path[TLS_POLICY_DEPTH_MAX]; // path[0] is the leaf
    size_t length;
    struct err reason; // why the first path with valid signatures was rejected
};

// ---- one certificate ---------------------------------------------------------------------------

static bool fail_validity(time_t now, const char *relation, const ASN1_TIME *limit, struct err *err)
{
    defer(buf_done) struct buf now_text = {0};
    struct tm t = {0};
    buf_put_time(&now_text, DUR_SECONDS(now), 0, 0);
    ASN1_TIME_to_tm(limit, &t);
    return err_set(err, ERR_INVALID,
                   "certificate has expired or is not yet valid: current time %.*s is %s "
                   "%04d-%02d-%02dT%02d:%02d:%02dZ",
                   STR(buf_str(&now_text)), relation, t.tm_year + 1900, t.tm_mon + 1, t.tm_mday,
                   t.tm_hour, t.tm_min, t.tm_sec);
}

static bool check_certificate(X509 *c, time_t now, struct err *err)
{
    enum { MALFORMED_TIME = -2 };
    uint32_t flags = X509_get_extension_flags(c);
    const EVP_PKEY *key = X509_get0_pubkey(c);
    int start = ASN1_TIME_cmp_time_t(X509_get0_notBefore(c), now);
    int end = ASN1_TIME_cmp_time_t(X509_get0_notAfter(c), now);
    if ((flags & EXFLAG_INVALID) || !key || start == MALFORMED_TIME || end == MALFORMED_TIME)
        return err_set(err, ERR_INVALID, "malformed certificate");
    if (flags & (EXFLAG_CRITICAL | EXFLAG_PROXY))
        return err_set(err, ERR_INVALID, "unhandled critical extension");
    if (start > 0)
        return fail_validity(now, "before", X509_get0_notBefore(c), err);
    if (end < 0)
        return fail_validity(now, "after", X509_get0_notAfter(c), err);
    return EVP_PKEY_get_security_bits(key) >= SECURITY_BITS_MIN ||
           err_set(err, ERR_INVALID, "insecure key of %d bits", EVP_PKEY_get_bits(key));
}

static bool check_purpose(const struct tls_policy *policy, X509 *c, struct err *err)
{
    uint32_t usage = XKU_ANYEKU | (policy->is_peer_client ? XKU_SSL_CLIENT : XKU_SSL_SERVER);
    int trust = policy->is_peer_client ? X509_TRUST_SSL_CLIENT : X509_TRUST_SSL_SERVER;
    // A "TRUSTED CERTIFICATE" block can list purposes as well.
    return ((X509_get_extended_key_usage(c) & usage) &&
            X509_check_trust(c, trust, 0) != X509_TRUST_REJECTED) ||
           err_set(err, ERR_INVALID, "certificate specifies an incompatible key usage");
}

static bool check_algorithm(X509 *c, struct err *err)
{
    int bits = 0;
    return (X509_get_signature_info(c, NULL, NULL, &bits, NULL) && bits >= SECURITY_BITS_MIN) ||
           err_set(err, ERR_INVALID, "cannot verify signature: insecure algorithm %s",
                   OBJ_nid2sn(X509_get_signature_nid(c)));
}

// ---- one path; `at` is the index of an issuer in it --------------------------------------------

static bool may_sign(const struct search *s, size_t at)
{
    X509 *c = s->path[at];
    uint32_t flags = X509_get_extension_flags(c);
    if (!(X509_get_key_usage(c) & KU_KEY_CERT_SIGN))
        return false;
    if (flags & EXFLAG_BCONS)
        return flags & EXFLAG_CA;
    bool is_anchor = at == s->length - 1;
    return is_anchor &&
           ((flags & EXFLAG_V1) || (s->policy->accepts_legacy && (flags & EXFLAG_KUSAGE)));
}

// Checks the path length constraint of the CA at `at`. Certificates that a CA has issued to itself
// do not count (RFC 5280 §4.2.1.9).
static bool is_within_path_length(const struct search *s, size_t at)
{
    long limit = X509_get_pathlen(s->path[at]), intermediates = 0;
    for (size_t i = 1; i < at; i++)
        intermediates += !(X509_get_extension_flags(s->path[i]) & EXFLAG_SI);
    return limit < 0 || intermediates <= limit;
}

static bool is_within_name_constraints(const struct search *s, size_t at)
{
    NAME_CONSTRAINTS *constraints = X509_get_ext_d2i(s->path[at], NID_name_constraints, NULL, NULL);
    if (!constraints) // a malformed extension has set EXFLAG_INVALID
        return true;
    bool ok = tls_names_is_permitted(constraints, s->policy->name, s->name_match);
    for (size_t i = 0; ok && i < at; i++) {
        bool is_exempt = i > 0 && (X509_get_extension_flags(s->path[i]) & EXFLAG_SI);
        ok = is_exempt || NAME_CONSTRAINTS_check(s->path[i], constraints) == X509_V_OK;
    }
    NAME_CONSTRAINTS_free(constraints);
    return ok;
}

static bool check_issuer(const struct search *s, size_t at, struct err *err)
{
    if (!check_certificate(s->path[at], s->now, err))
        return false;
    if (!may_sign(s, at))
        return err_set(err, ERR_INVALID,
                       "certificate is not authorized to sign other certificates");
    if (!is_within_path_length(s, at))
        return err_set(err, ERR_INVALID, "too many intermediates for path length constraint");
    if (!is_within_name_constraints(s, at))
        return err_set(
            err, ERR_INVALID,
            "a root or intermediate certificate is not authorized to sign for this name");
    return check_purpose(s->policy, s->path[at], err);
}

// Certificate policies matter only below a CA that requires one (RFC 5280 §4.2.1.11).
static bool check_certificate_policies(const struct search *s, struct err *err)
{
    bool is_constrained = false;
    for (size_t i = 0; i + 1 < s->length; i++)
        is_constrained |= X509_get_ext_by_NID(s->path[i], NID_policy_constraints, -1) >= 0;
    if (!is_constrained)
        return true;
    STACK_OF(X509) *path = sk_X509_new_null();
    STACK_OF(ASN1_OBJECT) *any = sk_ASN1_OBJECT_new_null();
    X509_POLICY_TREE *tree = NULL;
    int is_explicit = 0;
    bool ok = sk_ASN1_OBJECT_push(any, OBJ_nid2obj(NID_any_policy)) > 0;
    for (size_t i = 0; i < s->length; i++)
        ok = ok && sk_X509_push(path, s->path[i]) > 0;
    ok = ok && X509_policy_check(&tree, &is_explicit, path, any, 0) == X509_PCY_TREE_VALID;
    X509_policy_tree_free(tree);
    sk_ASN1_OBJECT_free(any);
    sk_X509_free(path);
    return ok || err_set(err, ERR_INVALID, "no valid chains built: invalid policies");
}

static bool has_good_signatures(struct search *s)
{
    struct tls_anchors *anchors = tls_trust_anchors(s->policy->trust);
    for (size_t at = s->length - 1; at > 0; at--) {
        if (s->steps_left-- <= 0 || !tls_anchors_verify(anchors, s->path[at - 1], s->path[at]))
            return false;
    }
    return true;
}

static bool blame_issuer(const X509 *issuer, struct err *err)
{
    char subject[256] = "";
    X509_NAME_oneline(X509_get_subject_name(issuer), subject, sizeof(subject));
    struct err cause = *err;
    return err_set(err, ERR_INVALID, "%.*s (issuer %s)", STR(err_str(&cause)), subject);
}

static bool check_path(const struct search *s, struct err *err)
{
    for (size_t at = s->length - 1; at > 0; at--) {
        if (!check_issuer(s, at, err) || !check_algorithm(s->path[at - 1], err))
            return blame_issuer(s->path[at], err);
    }
    return check_purpose(s->policy, s->path[0], err) && check_certificate_policies(s, err);
}

static bool is_good_path(struct search *s)
{
    struct err err = ERR_INIT;
    if (!has_good_signatures(s))
        return false;
    if (check_path(s, &err))
        return true;
    if (s->reason.code == ERR_NONE)
        s->reason = err;
    return false;
}

// ---- the search --------------------------------------------------------------------------------

static bool may_extend_path(struct search *s, X509 *issuer)
{
    X509 *last = s->path[s->length - 1];
    if (s->length == TLS_POLICY_DEPTH_MAX ||
        X509_NAME_cmp(X509_get_issuer_name(last), X509_get_subject_name(issuer)) != 0)
        return false;
    const ASN1_OCTET_STRING *wanted = X509_get0_authority_key_id(last);
    const ASN1_OCTET_STRING *id = X509_get0_subject_key_id(issuer);
    if (s->follows_key_ids && wanted && id && ASN1_OCTET_STRING_cmp(wanted, id) != 0)
        return false;
    for (size_t i = 0; i < s->length; i++) {
        if (X509_cmp(s->path[i], issuer) == 0)
            return false;
    }
    return s->steps_left-- > 0;
}

static bool complete_path(struct search *s)
{
    struct tls_anchors *anchors = tls_trust_anchors(s->policy->trust);
    const X509_NAME *name = X509_get_issuer_name(s->path[s->length - 1]);
    bool is_found = false;
    size_t cursor = 0;
    for (X509 *anchor; !is_found && (anchor = tls_anchors_next(anchors, name, &cursor));) {
        if (!may_extend_path(s, anchor))
            continue;
        s->path[s->length++] = anchor;
        is_found = is_good_path(s);
        s->length--;
    }
    for (int i = 1; !is_found && i < sk_X509_num(s->sent); i++) {
        if (!may_extend_path(s, sk_X509_value(s->sent, i)))
            continue;
        s->path[s->length++] = sk_X509_value(s->sent, i);
        is_found = complete_path(s);
        s->length--;
    }
    return is_found;
}

static bool find_path(struct search *s, bool follows_key_ids)
{
    s->follows_key_ids = follows_key_ids;
    s->steps_left = TLS_POLICY_STEPS_MAX;
    return complete_path(s);
}

// Returns the trust store's own copy of the leaf, or NULL.
static X509 *find_pinned(struct tls_trust *trust, const X509 *leaf)
{
    size_t cursor = 0;
    X509 *anchor;
    do
        anchor = tls_anchors_next(tls_trust_anchors(trust), X509_get_subject_name(leaf), &cursor);
    while (anchor && X509_cmp(anchor, leaf) != 0);
    return anchor;
}

static bool check(const struct tls_policy *policy, STACK_OF(X509) * sent, struct err *err)
{
    X509 *leaf = sk_X509_value(sent, 0);
    struct search s = {
        .policy = policy, .sent = sent, .now = time(NULL), .path = {leaf}, .length = 1};
    if (!check_certificate(leaf, s.now, err))
        return false;
    if (policy->name.n) {
        s.name_match = tls_names_match(leaf, policy->name, policy->accepts_legacy, err);
        if (s.name_match == TLS_NAME_NONE)
            return false;
    }
    X509 *pinned = find_pinned(policy->trust, leaf);
    if (pinned)
        return check_purpose(policy, pinned, err);
    if (find_path(&s, true) || find_path(&s, false))
        return true;
    str reason = s.reason.n ? err_str(&s.reason) : S("certificate signed by unknown authority");
    return err_set(err, ERR_INVALID, "%.*s", STR(reason));
}

bool tls_policy_check(const struct tls_policy *policy, STACK_OF(X509) * sent, struct err *err)
{
    assert(sk_X509_num(sent) > 0);
    ERR_set_mark(); // libcurl would report what OpenSSL queues here as the handshake's error
    bool ok = check(policy, sent, err);
    ERR_pop_to_mark();
    return ok || err_wrap(err, "tls: failed to verify certificate: x509");
}
