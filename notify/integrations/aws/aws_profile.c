// SPDX-License-Identifier: Apache-2.0
#include "notify/integrations/aws/aws_profile.h"

#include <stddef.h>

static const struct {
    str name;
    size_t offset;
} SETTINGS[] = {
#define SETTING(member) {{#member, sizeof(#member) - 1}, offsetof(struct aws_profile, member)}
    {S_INIT("aws_access_key_id"), offsetof(struct aws_profile, access_key)},
    {S_INIT("aws_secret_access_key"), offsetof(struct aws_profile, secret_key)},
    {S_INIT("aws_session_token"), offsetof(struct aws_profile, session_token)},
    SETTING(region),
    SETTING(role_arn),
    SETTING(source_profile),
    SETTING(credential_source),
    SETTING(external_id),
    SETTING(role_session_name),
    SETTING(duration_seconds),
    SETTING(mfa_serial),
    SETTING(web_identity_token_file),
    SETTING(credential_process),
    SETTING(sso_session),
    SETTING(sso_start_url),
    SETTING(login_session),
    SETTING(services),
    SETTING(endpoint_url),
    SETTING(ignore_configured_endpoint_urls),
    SETTING(use_fips_endpoint),
    SETTING(use_dualstack_endpoint),
    SETTING(ec2_metadata_service_endpoint),
    SETTING(ec2_metadata_service_endpoint_mode),
    SETTING(ec2_metadata_v1_disabled),
    SETTING(ca_bundle),
#undef SETTING
};

static str *setting_of(struct aws_profile *p, size_t idx)
{
    return (str *)((char *)p + SETTINGS[idx].offset);
}

// Returns whether the section's title has the two words `kind` and `name`: "profile build".
static bool is_titled(str section, str kind, str name)
{
    size_t blank = MIN(str_find(section, ' '), str_find(section, '\t'));
    return blank != STR_NONE && str_eq(str_slice(section, 0, blank), kind) &&
           str_eq(str_trim(str_skip(section, blank)), name);
}

// In "config", every profile but the default is named "profile x", and other sections are not
// profiles.
static bool is_section_of(str section, str name, bool is_config)
{
    if (is_config && is_titled(section, S("profile"), name))
        return true;
    return section.n && str_eq(section, name) && (!is_config || str_eq(name, S("default")));
}

// Removes a trailing comment, and quotes around the whole value.
static str clean_value(str value)
{
    for (size_t i = 1; i < value.n; i++) {
        if (char_is_one_of(value.p[i], "#;") && char_is_one_of(value.p[i - 1], " \t")) {
            value = str_slice(value, 0, i);
            break;
        }
    }
    value = str_trim(value);
    bool is_quoted =
        value.n >= 2 && char_is_one_of(value.p[0], "\"'") && value.p[0] == value.p[value.n - 1];
    return is_quoted ? str_slice(value, 1, value.n - 1) : value;
}

struct reader {
    str rest;        // the unread part of the file
    str section;     // the title of the current section
    str name, value; // the current setting; both are empty at a section's title
    str parent;      // the last setting that was not nested, if it has no value
    bool is_nested;  // the current setting belongs to `parent`
};

// Moves to the next title or setting. Returns false at the end of the file.
static bool read_next(struct reader *r)
{
    for (str line; r->rest.n;) {
        str_cut(r->rest, '\n', &line, &r->rest);
        str text = str_trim(line);
        if (text.n == 0 || char_is_one_of(text.p[0], "#;"))
            continue;
        if (text.p[0] == '[') {
            *r = (struct reader){.rest = r->rest,
                                 .section = str_trim(str_slice(text, 1, str_find(text, ']')))};
            return true;
        }
        size_t sign = MIN(str_find(text, '='), str_find(text, ':'));
        if (sign == STR_NONE)
            continue;
        r->name = str_trim(str_slice(text, 0, sign));
        r->value = clean_value(str_skip(text, sign + 1));
        r->is_nested = r->parent.n && char_is_one_of(line.p[0], " \t");
        if (!r->is_nested)
            r->parent = r->value.n ? S("") : r->name;
        return true;
    }
    return false;
}

static void read_text(str text, str name, bool is_config, struct aws_profile *p)
{
    for (struct reader r = {.rest = text}; read_next(&r);) {
        if (r.is_nested || !is_section_of(r.section, name, is_config))
            continue;
        p->is_known = true;
        for (size_t i = 0; i < ARRAY_LEN(SETTINGS); i++) {
            if (str_eq_nocase(r.name, SETTINGS[i].name))
                *setting_of(p, i) = r.value;
        }
    }
    if (p->access_key.n == 0 || p->secret_key.n == 0)
        p->access_key = p->secret_key = p->session_token = S("");
}

void aws_profile_read(str config, str credentials, str name, struct aws_profile *ret)
{
    struct aws_profile mine = {0};
    *ret = (struct aws_profile){0};
    read_text(config, name, true, ret);
    read_text(credentials, name, false, &mine);
    if (mine.access_key.n) // a session token must come from the same file as the keys
        ret->access_key = ret->secret_key = ret->session_token = S("");
    for (size_t i = 0; i < ARRAY_LEN(SETTINGS); i++) {
        if (setting_of(&mine, i)->n)
            *setting_of(ret, i) = *setting_of(&mine, i);
    }
    ret->is_known |= mine.is_known;
}

str aws_profile_service_url(str config, const struct aws_profile *profile, str service)
{
    str url = S("");
    for (struct reader r = {.rest = config}; read_next(&r);) {
        if (r.is_nested && is_titled(r.section, S("services"), profile->services) &&
            str_eq_nocase(r.parent, service) && str_eq_nocase(r.name, S("endpoint_url")))
            url = r.value;
    }
    return url;
}
