// SPDX-License-Identifier: Apache-2.0
// slack.h: posts a message with one attachment, or with blocks (slack_blocks.h), to a webhook or to
// Slack's Web API.
//
// The first notification of a group stores the message's location in the notification log
// ("threadTs", "channelId"). Later ones edit that message (update_message), reply to it
// (post_updates_to_thread), or both. If Slack permanently rejects that, a new message is posted.
// Transient errors are retried (https://docs.slack.dev/reference/methods/chat.postMessage).
#pragma once
#include "base/text/yaml/yaml_types.h"
#include "notify/integrations/common/integrations.h"

struct slack_confirmation {
    str text, title, ok_text, dismiss_text; // templated
};

struct slack_action { // all strings are templated
    str type, text, url, style;
    str name, value;                    // empty if there is a URL
    struct slack_confirmation *confirm; // NULL: none
};

// upstream: config.SlackConfig. With a token requests go to app_url, otherwise to api_url or the
// URL in api_url_file.
struct slack_conf {
    struct integration_conf base;
    struct yaml_url api_url; // a secret
    str api_url_file;        // read at each attempt
    str app_token, app_token_file;
    struct yaml_url app_url;
    // The strings on the next three lines are templated.
    str channel, username, icon_emoji, icon_url, message_text;
    str color, title, title_link, pretext, text, footer, fallback, callback_id;
    str image_url, thumb_url;
    struct yaml_list fields;        // struct chat_field
    bool short_fields;              // the default for fields without `short`
    struct yaml_list actions;       // struct slack_action
    struct str_list mrkdwn_in;      // empty: fallback, pretext and text
    const struct yaml_node *blocks; // a list that replaces the attachment; NULL: none
    bool link_names, update_message, post_updates_to_thread;
};

extern const struct integration_ops SLACK_OPS;
