// SPDX-License-Identifier: Apache-2.0
#include "notify/integrations/msteams.h"

#include "notify/integrations/common/teams.h"

#define COLOR_RESOLVED S("2DC72D")
static const str COLORS[] = {[SEVERITY_CRITICAL] = S_INIT("8C1A1A"),
                             [SEVERITY_WARNING] = S_INIT("DAA038"),
                             [SEVERITY_INFO] = S_INIT("439FE0")};

static void put_message(struct notify_attempt *a, const struct teams_message *m, str text)
{
    struct json_writer w = attempt_json(a);
    json_object_begin(&w);
    json_member_str(&w, "@context", S("http://schema.org/extensions"));
    json_member_str(&w, "type", S("MessageCard"));
    json_member_str(&w, "title", m->title);
    json_member_str(&w, "summary", m->summary);
    json_member_str(&w, "text", text);
    json_member_str(&w, "themeColor",
                    attempt_is_resolved(a) ? COLOR_RESOLVED : COLORS[attempt_severity(a)]);
    json_object_end(&w);
}

static void msteams_begin(struct notify_attempt *a)
{
    const struct msteams_conf *conf = a->integration->conf;
    teams_post(a, &(struct teams_message){.webhook_url = conf->webhook_url.text,
                                          .webhook_url_file = conf->webhook_url_file,
                                          .title = teams_heading(a, "title", conf->title),
                                          .summary = teams_heading(a, "summary", conf->summary),
                                          .text = conf->text,
                                          .put = put_message});
}

const struct integration_ops MSTEAMS_OPS = {ATTEMPT_OPS("msteams", msteams_begin)};
