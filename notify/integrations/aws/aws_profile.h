// SPDX-License-Identifier: Apache-2.0
// aws_profile.h: reads one profile from the two files that AWS' tools share: "config" and
// "credentials".
//
//   [profile build]                     (in "credentials": [build])
//   role_arn = arn:aws:iam::1:role/x    ; a comment
//   source_profile = default
//
// Settings in "credentials" override those in "config". The access key and the secret key are
// always taken from the same file. Settings that are not needed here are skipped. As in AWS' SDK
// for Go, a colon may replace the equals sign, and an indented line is an ordinary setting unless
// it is nested under a setting without a value.
//
// An environment variable with the same meaning overrides a profile's endpoints and its CA bundle.
#pragma once
#include "base/core/strings/str.h"

struct aws_profile {
    bool is_known;                             // at least one of the files has the profile
    str access_key, secret_key, session_token; // the two keys are both set or both empty
    str region;
    str role_arn, source_profile, credential_source, external_id, role_session_name;
    str duration_seconds, mfa_serial;
    str web_identity_token_file;
    str credential_process, sso_session, sso_start_url, login_session; // read only to be rejected
    str services; // the name of a section with the URLs of single services
    str endpoint_url, ignore_configured_endpoint_urls, use_fips_endpoint, use_dualstack_endpoint;
    str ec2_metadata_service_endpoint, ec2_metadata_service_endpoint_mode, ec2_metadata_v1_disabled;
    str ca_bundle;
};

// The profile's texts are borrowed from the two files.
void aws_profile_read(str config, str credentials, str name, struct aws_profile *ret);

// Returns the service's URL from the section of `config` that the profile's "services" names, or an
// empty string.
//
//   [services private]
//   sns =
//     endpoint_url = https://sns.example.org
str aws_profile_service_url(str config, const struct aws_profile *profile, str service);
