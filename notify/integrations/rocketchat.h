// SPDX-License-Identifier: Apache-2.0
// rocketchat.h: posts a message with one attachment through Rocket.Chat's API
// (https://developer.rocket.chat/apidocs/post-message).
#pragma once
#include "base/text/yaml/yaml_types.h"
#include "notify/integrations/common/integrations.h"

struct rocketchat_action { // only text, url and msg are sent; they are templated
    str type, text, url, image_url;
    bool is_webview;
    str webview_height_ratio, msg;
    bool msg_in_chat_window;
    str msg_processing_type;
};

// upstream: config.RocketchatConfig. Each of token and token_id is given as a value or as a file.
struct rocketchat_conf {
    struct integration_conf base;
    struct yaml_url api_url;
    str token, token_file, token_id, token_id_file; // files are read at each attempt
    bool has_token, has_token_id; // the setting is present, though it may be empty
    // The strings on the next two lines are templated.
    str channel, message_text, color, title, title_link, text;
    str emoji, icon_url, image_url, thumb_url;
    struct yaml_list fields;  // struct chat_field
    struct yaml_list actions; // struct rocketchat_action
    bool short_fields;        // the default for fields without `short`
    bool link_names;          // accepted, but has no effect
};

extern const struct integration_ops ROCKETCHAT_OPS;
