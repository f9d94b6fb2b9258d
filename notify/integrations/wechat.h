// SPDX-License-Identifier: Apache-2.0
// wechat.h: sends a message as a WeChat Work application (developer.work.weixin.qq.com, "Send
// application message" and "Global error codes").
//
// A message needs an access token, which is requested first. It is cached until it is too old or
// the service rejects it.
//
// Integrations share WeChat's rate limit if they have the same company, application and recipients.
// A member whom several different lists of recipients include can still exceed it.
#pragma once
#include "base/text/yaml/yaml_types.h"
#include "notify/integrations/common/integrations.h"

#define WECHAT_TOKEN_BYTES_MAX 2048 // a longer token is used, but not cached

// The cached token of one integration, shared by the attempts for all its groups. It is the only
// part of a configuration that changes while in use.
struct wechat_token {
    char text[WECHAT_TOKEN_BYTES_MAX];
    size_t bytes; // 0: none
    mono_ns taken_at;
};

// upstream: config.WechatConfig. It has a secret or its file; the file wins.
struct wechat_conf {
    struct integration_conf base;
    str api_secret, api_secret_file;         // read when a token is requested; templated
    str corp_id, message;                    // templated
    struct yaml_url api_url;                 // ends in a slash
    str to_user, to_party, to_tag, agent_id; // templated
    str message_type;                        // "text" or "markdown"
    struct wechat_token *token;              // lives as long as the configuration
};

extern const struct integration_ops WECHAT_OPS;
