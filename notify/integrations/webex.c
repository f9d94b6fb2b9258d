// SPDX-License-Identifier: Apache-2.0
#include "notify/integrations/webex.h"

#include "notify/integrations/common/attempt.h"
#include "notify/templates/fit.h"

#define MESSAGE_BYTES_MAX 7439 // Webex's limit

// If the template of room_id fails, the attempt fails. Upstream sends the message without a room
// instead, so the message is lost.
static void webex_begin(struct notify_attempt *a)
{
    const struct webex_conf *conf = a->integration->conf;
    struct json_writer w = attempt_json(a);
    json_object_begin(&w);
    json_member_str(&w, "markdown",
                    text_main_bytes(&a->texts, "message", conf->message, MESSAGE_BYTES_MAX));
    json_member_nonempty(&w, "roomId", attempt_render(a, conf->room_id));
    json_object_end(&w);
    attempt_send(a, &(struct attempt_request){.url = conf->api_url.text, .body = attempt_body(a)},
                 attempt_judge_plain);
}

const struct integration_ops WEBEX_OPS = {ATTEMPT_OPS("webex", webex_begin)};
