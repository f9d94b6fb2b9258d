// SPDX-License-Identifier: Apache-2.0
#include "notify/integrations/aws/sns.h"

#include "alertmanager/config/receivers/kinds.h"

// ---- sigv4 -------------------------------------------------------------------------------------

static bool check_sigv4(struct yaml_binder *b, UNUSED const struct yaml_node *node, void *to)
{
    const struct sns_sigv4 *c = to;
    if ((c->access_key.n == 0) != (c->secret_key.n == 0))
        return yaml_fail(b, "must provide a AWS SigV4 Access key and Secret Key if credentials are "
                            "specified in the SigV4 config");
    if (c->external_id.n && c->role_arn.n == 0)
        return yaml_fail(b, "external_id can only be used with role_arn");
    return true;
}

static const struct yaml_field SIGV4_FIELDS[] = {
    OPTIONAL_TEXT(sns_sigv4, region),
    OPTIONAL_TEXT(sns_sigv4, access_key),
    FIELD(sns_sigv4, secret_key, YAML_T_SECRET, OMIT),
    OPTIONAL_TEXT(sns_sigv4, profile),
    OPTIONAL_TEXT(sns_sigv4, role_arn),
    OPTIONAL_TEXT(sns_sigv4, external_id),
    FIELD(sns_sigv4, use_fips_sts_endpoint, YAML_T_BOOL, OMIT),
    OPTIONAL_TEXT(sns_sigv4, service_name),
    {0},
};
static const struct yaml_struct SIGV4_YAML =
    TABLE(sns_sigv4, "sigv4.plain", SIGV4_FIELDS, .check = check_sigv4);

// ---- the integration ---------------------------------------------------------------------------

static void set_defaults(UNUSED struct yaml_binder *b, void *to)
{
    struct sns_conf *c = to;
    c->base.send_resolved = true;
    c->subject = S("{{ template \"sns.default.subject\" . }}");
    c->message = S("{{ template \"sns.default.message\" . }}");
}

// One of the three targets must be set. Upstream also accepts all three, so such a file must load.
static bool check(struct yaml_binder *b, UNUSED const struct yaml_node *node, void *to)
{
    const struct sns_conf *c = to;
    bool is_odd = (c->target_arn.n > 0) ^ (c->topic_arn.n > 0) ^ (c->phone_number.n > 0);
    return is_odd || yaml_fail(b, "must provide either a Target ARN, Topic ARN, or Phone Number "
                                  "for SNS config");
}

static const struct yaml_field FIELDS[] = {
    SEND_RESOLVED(sns_conf),
    HTTP_CONFIG(sns_conf),
    FIELD(sns_conf, api_url, YAML_T_STR, OMIT, TEMPLATE, .print = yaml_print_url_text),
    FIELD(sns_conf, sigv4, YAML_T_STRUCT, .sub = &SIGV4_YAML),
    TEMPLATED(sns_conf, topic_arn),
    TEMPLATED(sns_conf, phone_number),
    TEMPLATED(sns_conf, target_arn),
    TEMPLATED(sns_conf, subject),
    TEMPLATED(sns_conf, message),
    FIELD(sns_conf, attributes, YAML_T_STR_MAP, OMIT, TEMPLATE),
    FIELD(sns_conf, use_aws_http_client, YAML_T_BOOL, OMIT),
    {0},
};
const struct yaml_struct SNS_YAML =
    TABLE(sns_conf, "sns.plain", FIELDS, .set_defaults = set_defaults, .check = check);

static struct receiver_server server(const void *conf)
{
    return (struct receiver_server){.url = ((const struct sns_conf *)conf)->api_url};
}

const struct receiver_kind RECEIVER_SNS = {.ops = &SNS_OPS,
                                           .destination = {SETTING(TEXT, sns, topic_arn),
                                                           SETTING(TEXT, sns, phone_number),
                                                           SETTING(TEXT, sns, target_arn)},
                                           .server = server};
