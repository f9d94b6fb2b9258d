// SPDX-License-Identifier: Apache-2.0
// aws_session.h: obtains AWS credentials according to a plan. They are not cached: each attempt
// requests them again.
//
//   keys ─────────────────────────────────────────┐
//   web identity ──► AssumeRoleWithWebIdentity ───┤     ┌────────────┐
//   container ──► its endpoint ───────────────────┼──►──┤ AssumeRole ├──► on_credentials
//   ec2 ──► token ──► name of the role ──► keys ──┘     └─ per role ─┘
//
// If the request for EC2's token gets no response within 5 s, the keys are requested without a
// token, unless AWS_EC2_METADATA_V1_DISABLED is true.
#pragma once
#include "notify/integrations/aws/aws_call.h"
#include "notify/integrations/aws/aws_plan.h"

struct aws_session {
    struct aws_caller caller; // has the credentials once on_credentials is called

    // Set by the caller.
    struct aws_plan plan;
    const struct httpconf *http; // the HTTP client's settings for AWS' services
    attempt_fn *on_credentials;
    void *owner; // for the caller's use in on_credentials

    // Private to aws_session.c.
    size_t role_count;  // roles assumed so far
    str ec2_token;      // empty: version 1 of the metadata service is used
    bool is_ec2_silent; // the metadata service has not responded to any request of this attempt
};

// Makes `s` the attempt's state. It ends by calling on_credentials, or by failing the attempt.
void aws_session_start(struct notify_attempt *a, struct aws_session *s);
