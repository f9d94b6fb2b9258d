// SPDX-License-Identifier: Apache-2.0
// telegram.h: sends a bot's message to a chat (https://core.telegram.org/bots/api#sendmessage).
//
// If Telegram rejects the message, its response may give the chat's new ID, report invalid markup,
// or say how long to wait. The message is then sent to the new ID, without markup, or after the
// wait.
#pragma once
#include "base/text/yaml/yaml_types.h"
#include "notify/integrations/common/integrations.h"

// upstream: telegram.TelegramConfig. It has a bot token or its file, and one of chat_id and
// chat_id_file. If the `global` section gives both a token and a file, the file wins.
struct telegram_conf {
    struct integration_conf base;
    struct yaml_url api_url;
    str bot_token, bot_token_file; // a secret; the file is read at each attempt
    int64_t chat_id;               // 0: not set
    str chat_id_file;              // read at each attempt
    int64_t message_thread_id;     // 0: none
    str message;                   // templated; with the HTML engine if parse_mode is "HTML"
    bool disable_notifications;
    str parse_mode; // "HTML", "Markdown", "MarkdownV2" or empty
};

extern const struct integration_ops TELEGRAM_OPS;
