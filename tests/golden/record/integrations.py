# SPDX-License-Identifier: Apache-2.0
"""Settings of every integration. Each option has its own value, so that two swapped options show."""


def own(names, prefix=""):
    return {name: f"{prefix}{name}-{{{{ .Status }}}}" for name in names.split()}


# The least that each needs, with the mock as its destination. Pushover has no URL setting.
REQUIRED = {
    "discord": {"webhook_url": "${url}/discord"},
    "incidentio": {"url": "${url}/incident", "alert_source_token": "source-token"},
    "jira": {"api_url": "${url}/rest/api/2/", "project": "KILN", "issue_type": "Fault"},
    "mattermost": {"webhook_url": "${url}/mattermost"},
    "msteams": {"webhook_url": "${url}/teams"},
    "msteamsv2": {"webhook_url": "${url}/flow"},
    "opsgenie": {"api_url": "${url}/", "api_key": "genie-key"},
    "pagerduty": {"url": "${url}/enqueue", "routing_key": "duty-key"},
    "pushover": {"token": "push-token", "user_key": "push-user",
                 "http_config": {"proxy_url": "${url}", "tls_config": {"insecure_skip_verify": True}}},
    "rocketchat": {"api_url": "${url}/", "token": "rocket-token", "token_id": "rocket-id"},
    "slack": {"api_url": "${url}/slack"},
    "sns": {"api_url": "${url}/", "topic_arn": "arn:aws:sns:eu-north-1:7:kilns",
            "sigv4": {"region": "eu-north-1", "access_key": "access", "secret_key": "hidden"}},
    "telegram": {"api_url": "${url}", "bot_token": "77:bot", "chat_id": -4711},
    "victorops": {"api_url": "${url}/", "api_key": "victor-key", "routing_key": "potters"},
    "webex": {"api_url": "${url}/webex", "room_id": "room", "http_config": {"authorization": {"credentials": "webex-token"}}},
    "webhook": {"url": "${url}/hook"},
    "wechat": {"api_url": "${url}/", "api_secret": "chat-secret", "corp_id": "corp"},
}
# Those of the required settings that have a *_file form.
FROM_FILE = {
    "discord": "webhook_url", "incidentio": "url alert_source_token", "mattermost": "webhook_url", "msteams": "webhook_url",
    "msteamsv2": "webhook_url", "opsgenie": "api_key", "pagerduty": "routing_key", "pushover": "token user_key",
    "rocketchat": "token token_id", "slack": "api_url", "telegram": "bot_token chat_id", "victorops": "api_key",
    "webhook": "url", "wechat": "api_secret",
}
FIELDS = [{**own("title value", "wide-"), "short": False}, own("title value", "field-")]
ATTACHMENT = (
    "fallback color pretext text author_name author_link author_icon title title_link thumb_url footer footer_icon image_url"
)
OPTIONAL = {
    "discord": {**own("content title message username"), "avatar_url": "http://img.example/avatar"},
    "incidentio": {"max_alerts": 5, "timeout": "7s"},
    "jira": {
        **own("summary description priority"),
        "api_type": "datacenter",
        "labels": ["fixed", "{{ .Status }}"],
        "reopen_transition": "Reopen",
        "resolve_transition": "Close",
        "wont_fix_resolution": "Declined",
        "reopen_duration": "90m",
        "fields": {"customfield_1": "plain", "customfield_2": {"value": ["a", 2, True]}},
    },
    "mattermost": {
        **own(f"channel username icon_url icon_emoji type {ATTACHMENT}"),
        "fields": FIELDS,
        "props": own("card"),
        "priority": {"priority": "urgent", "requested_ack": True, "persistent_notifications": True},
    },
    "msteams": own("title summary text"),
    "msteamsv2": own("title text"),
    "opsgenie": {
        **own("message description source entity note"),
        "priority": "P2",
        "details": own("shift"),
        "actions": "vent,cool",
        "tags": "clay,{{ .Status }}",
        "update_alerts": True,
        "responders": [
            {**own("id"), "type": "team"},
            {**own("username"), "type": "user"},
            {"name": "day,night", "type": "teams"},
        ],
    },
    "pagerduty": {
        **own("client client_url description source class component group"),
        "severity": "warning",
        "timeout": "8s",
        "details": {**own("shift"), "nested": own("inner")},
        "images": [own("src alt href")],
        "links": [own("href text", "link-")],
    },
    "pushover": {
        **own("title message url url_title device sound"),
        "priority": "1",
        "retry": "45s",
        "expire": "2h",
        "ttl": "3h",
        "html": True,
    },
    "rocketchat": {
        **own("channel color title title_link text emoji icon_url image_url thumb_url"),
        "fields": FIELDS,
        "short_fields": True,
        "link_names": True,
        "actions": [own("text url msg", "action-")],
    },
    "slack": {
        **own("channel username color title title_link pretext text message_text footer fallback callback_id"),
        **own("icon_emoji icon_url image_url thumb_url"),
        "fields": FIELDS,
        "short_fields": True,
        "link_names": True,
        "mrkdwn_in": ["footer"],
        "timeout": "9s",
        "actions": [
            own("type text url style", "link-"),
            {**own("type text name value", "ask-"), "confirm": own("text title ok_text dismiss_text", "sure-")},
        ],
    },
    "sns": {**own("subject message"), "attributes": own("shift hall")},
    "telegram": {**own("message"), "message_thread_id": 12, "disable_notifications": True, "parse_mode": "Markdown"},
    "victorops": {
        **own("state_message entity_display_name monitoring_tool"),
        "message_type": "WARNING",
        "custom_fields": own("shift"),
    },
    "webex": own("message room_id"),
    "webhook": {"max_alerts": 5, "timeout": "6s"},
    "wechat": {**own("message to_user to_party to_tag agent_id"), "message_type": "markdown"},
}
EMAIL = {"to": "potter@example.com", "from": "kiln@example.com", "smarthost": "${smtp}", "require_tls": False}


def config_of(name, settings, **top):
    route = {"receiver": "team", "group_by": ["alertname"], "group_wait": "1s", "group_interval": "1s"}
    return {"route": route, "receivers": [{"name": "team", f"{name}_configs": [settings]}], **top}
