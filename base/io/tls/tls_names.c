// SPDX-License-Identifier: Apache-2.0
#include "base/io/tls/tls_names.h"

#include "base/io/loop/io.h"
#include "base/model/tlsconf.h"

#define LIST_BYTES_MAX 1024 // the limit for the list of names in an error

static void sans_free(GENERAL_NAMES **sans)
{
    GENERAL_NAMES_free(*sans);
}

static str bytes_of(const ASN1_STRING *s)
{
    return str_from(ASN1_STRING_get0_data(s), (size_t)ASN1_STRING_length(s));
}

static str without_final_dot(str name)
{
    return str_slice(name, 0, name.n - str_ends(name, S(".")));
}

static bool parse_ip(str name, struct addr *ret)
{
    str address, zone;
    str_cut(name, '%', &address, &zone);
    return addr_parse_ip(address, ret);
}

static bool read_ip(const GENERAL_NAME *san, struct addr *ret)
{
    str bytes = san->type == GEN_IPADD ? bytes_of(san->d.iPAddress) : S("");
    if (bytes.n != 4 && bytes.n != 16)
        return false;
    *ret = (struct addr){.ip_bytes = (uint8_t)bytes.n};
    memcpy(ret->ip, bytes.p, bytes.n);
    return true;
}

static void put_san(struct buf *b, const GENERAL_NAME *san)
{
    struct addr ip;
    if (read_ip(san, &ip))
        buf_put_ip(b, &ip);
    else if (san->type == GEN_DNS || san->type == GEN_EMAIL || san->type == GEN_URI)
        buf_put(b, bytes_of(san->d.ia5));
}

// ---- a server's name ---------------------------------------------------------------------------

static bool matches_dns(str pattern, str name, bool accepts_legacy)
{
    bool ignores_dot = accepts_legacy || str_ends(name, S("."));
    return tlsconf_name_matches(ignores_dot ? without_final_dot(pattern) : pattern, name);
}

static bool matches_san(const GENERAL_NAME *san, str name, bool accepts_legacy)
{
    struct addr wanted, given;
    if (!parse_ip(name, &wanted))
        return san->type == GEN_DNS && matches_dns(bytes_of(san->d.dNSName), name, accepts_legacy);
    if (!read_ip(san, &given))
        return false;
    wanted = addr_mapped(&wanted);
    given = addr_mapped(&given);
    return addr_eq(&wanted, &given);
}

// Compares `name` with the certificate's common name. If there are several, the last one is used,
// because it is the most specific.
static bool matches_common_name(const X509 *certificate, str name)
{
    const X509_NAME *subject = X509_get_subject_name(certificate);
    int last = -1;
    for (int at; (at = X509_NAME_get_index_by_NID(subject, NID_commonName, last)) >= 0;)
        last = at;
    if (last < 0)
        return false;
    unsigned char *utf8 = NULL;
    int n =
        ASN1_STRING_to_UTF8(&utf8, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, last)));
    str common = str_from(utf8, (size_t)MAX(n, 0));
    bool matches = parse_ip(name, &(struct addr){0}) ? str_eq_nocase(common, name)
                                                     : matches_dns(common, name, true);
    OPENSSL_free(utf8);
    return matches;
}

static void explain_mismatch(const GENERAL_NAMES *sans, str name, struct err *err)
{
    bool is_ip = parse_ip(name, &(struct addr){0});
    defer(buf_done) struct buf list = {.max = LIST_BYTES_MAX};
    for (int i = 0; i < sk_GENERAL_NAME_num(sans); i++) {
        const GENERAL_NAME *san = sk_GENERAL_NAME_value(sans, i);
        if (san->type != (is_ip ? GEN_IPADD : GEN_DNS))
            continue;
        buf_put(&list, list.n ? S(", ") : S(""));
        put_san(&list, san);
    }
    if (list.n)
        err_set(err, ERR_INVALID, "certificate is valid for %.*s, not %.*s", STR(buf_str(&list)),
                STR(name));
    else if (is_ip)
        err_set(err, ERR_INVALID,
                "cannot validate certificate for %.*s because it doesn't contain any IP SANs",
                STR(name));
    else
        err_set(err, ERR_INVALID,
                "certificate is not valid for any names, but wanted to match %.*s", STR(name));
}

enum tls_name_match tls_names_match(const X509 *certificate, str name, bool accepts_legacy,
                                    struct err *err)
{
    defer(sans_free) GENERAL_NAMES *sans =
        X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL);
    bool names_a_host = false;
    for (int i = 0; i < sk_GENERAL_NAME_num(sans); i++) {
        const GENERAL_NAME *san = sk_GENERAL_NAME_value(sans, i);
        if (matches_san(san, name, accepts_legacy))
            return TLS_NAME_SAN;
        names_a_host |= san->type == GEN_DNS || san->type == GEN_IPADD;
    }
    if (names_a_host || !matches_common_name(certificate, name))
        explain_mismatch(sans, name, err);
    else if (accepts_legacy)
        return TLS_NAME_COMMON;
    else
        err_set(err, ERR_INVALID,
                "certificate relies on legacy Common Name field, use SANs instead");
    return TLS_NAME_NONE;
}

// ---- name constraints --------------------------------------------------------------------------

// "example.org" covers itself and its subdomains, ".example.org" only the subdomains.
static bool is_in_domain(str name, str domain)
{
    if (domain.n > name.n || !str_eq_nocase(str_skip(name, name.n - domain.n), domain))
        return false;
    return domain.n == 0 || domain.n == name.n || domain.p[0] == '.' ||
           name.p[name.n - domain.n - 1] == '.';
}

static bool is_in_subtrees(const STACK_OF(GENERAL_SUBTREE) * subtrees, str name, bool if_no_domains)
{
    bool has_domains = false;
    for (int i = 0; i < sk_GENERAL_SUBTREE_num(subtrees); i++) {
        const GENERAL_NAME *base = sk_GENERAL_SUBTREE_value(subtrees, i)->base;
        if (base->type == GEN_DNS && is_in_domain(name, bytes_of(base->d.dNSName)))
            return true;
        has_domains |= base->type == GEN_DNS;
    }
    return !has_domains && if_no_domains;
}

bool tls_names_is_permitted(const NAME_CONSTRAINTS *constraints, str name,
                            enum tls_name_match match)
{
    if (name.n == 0)
        return true;
    if (parse_ip(name, &(struct addr){0}))
        return match == TLS_NAME_SAN; // NAME_CONSTRAINTS_check covers IP SANs
    name = without_final_dot(name);
    return is_in_subtrees(constraints->permittedSubtrees, name, true) &&
           !is_in_subtrees(constraints->excludedSubtrees, name, false);
}

// ---- a client's names --------------------------------------------------------------------------

bool tls_names_has_any(const X509 *certificate, const str *allowed, size_t count)
{
    defer(sans_free) GENERAL_NAMES *sans =
        X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL);
    defer(buf_done) struct buf text = {0};
    for (int i = 0; i < sk_GENERAL_NAME_num(sans); i++) {
        buf_clear(&text);
        put_san(&text, sk_GENERAL_NAME_value(sans, i));
        for (size_t k = 0; text.n && k < count; k++) {
            if (str_eq(allowed[k], buf_str(&text)))
                return true;
        }
    }
    return false;
}

void tls_names_put_holder(const X509 *certificate, struct buf *out)
{
    const X509_NAME *subject = X509_get_subject_name(certificate);
    int index = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
    unsigned char *common = NULL;
    int bytes = index < 0 ? 0
                          : ASN1_STRING_to_UTF8(&common, X509_NAME_ENTRY_get_data(
                                                             X509_NAME_get_entry(subject, index)));
    size_t before = out->n;
    if (bytes > 0)
        buf_put(out, str_from(common, (size_t)bytes));
    OPENSSL_free(common);
    defer(sans_free) GENERAL_NAMES *sans =
        X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL);
    for (int i = 0; out->n == before && i < sk_GENERAL_NAME_num(sans); i++)
        put_san(out, sk_GENERAL_NAME_value(sans, i));
}
