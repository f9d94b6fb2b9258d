// SPDX-License-Identifier: Apache-2.0
#include "notify/integrations/msteamsv2.h"

#include "notify/integrations/common/teams.h"

static const str COLORS[] = {[SEVERITY_CRITICAL] = S_INIT("Attention"),
                             [SEVERITY_WARNING] = S_INIT("Warning"),
                             [SEVERITY_INFO] = S_INIT("Accent")};

static void put_text_block(struct json_writer *w, str text, str heading_color)
{
    json_object_begin(w);
    json_member_str(w, "type", S("TextBlock"));
    json_member_str(w, "text", text);
    if (heading_color.n) {
        json_member_str(w, "weight", S("Bolder"));
        json_member_str(w, "size", S("Medium"));
    }
    json_member_bool(w, "wrap", true);
    if (heading_color.n) {
        json_member_str(w, "style", S("heading"));
        json_member_str(w, "color", heading_color);
    }
    json_object_end(w);
}

static void put_card(struct notify_attempt *a, struct json_writer *w, str title, str text)
{
    json_object_begin(w);
    json_member_str(w, "$schema", S("http://adaptivecards.io/schemas/adaptive-card.json"));
    json_member_str(w, "type", S("AdaptiveCard"));
    json_member_str(w, "version", S("1.2"));
    json_member_array(w, "body");
    put_text_block(w, title, attempt_is_resolved(a) ? S("Good") : COLORS[attempt_severity(a)]);
    put_text_block(w, text, S(""));
    json_array_end(w);
    json_member_object(w, "msteams");
    json_member_str(w, "width", S("full"));
    json_object_end(w);
    json_object_end(w);
}

static void put_message(struct notify_attempt *a, const struct teams_message *m, str text)
{
    struct json_writer w = attempt_json(a);
    json_object_begin(&w);
    json_member_str(&w, "type", S("message"));
    json_member_array(&w, "attachments");
    json_object_begin(&w);
    json_member_str(&w, "contentType", S("application/vnd.microsoft.card.adaptive"));
    json_member_raw(&w, "contentUrl", S("null"));
    json_put_key(&w, S("content"));
    put_card(a, &w, m->title, text);
    json_object_end(&w);
    json_array_end(&w);
    json_object_end(&w);
}

static void msteamsv2_begin(struct notify_attempt *a)
{
    const struct msteamsv2_conf *conf = a->integration->conf;
    teams_post(a, &(struct teams_message){.webhook_url = conf->webhook_url.text,
                                          .webhook_url_file = conf->webhook_url_file,
                                          .title = teams_heading(a, "title", conf->title),
                                          .text = conf->text,
                                          .put = put_message});
}

const struct integration_ops MSTEAMSV2_OPS = {ATTEMPT_OPS("msteamsv2", msteamsv2_begin)};
