# SPDX-License-Identifier: Apache-2.0
# The routes of the example site. Tests replace the receivers' address.
route:
  receiver: chat
  group_by: [namespace]
  repeat_interval: 12h
  routes:
  - {matchers: [alertname="Watchdog"], receiver: heartbeat, group_interval: 1m, repeat_interval: 1m}
  - {matchers: [severity="none"], receiver: none}
  - {matchers: [severity="critical"], receiver: pager}
inhibit_rules:
- {source_matchers: [severity="critical"], target_matchers: [severity=~"warning|info"], equal: [namespace, alertname]}
- {source_matchers: [alertname="InfoInhibitor"], target_matchers: [severity="info"], equal: [namespace]}
- {target_matchers: [alertname="InfoInhibitor"]}
receivers:
- {name: none}
- {name: heartbeat, webhook_configs: [{url: "https://hooks.example.org/heartbeat", send_resolved: false}]}
- {name: chat, discord_configs: [{webhook_url: "https://hooks.example.org/chat"}]}
- {name: pager, discord_configs: [{webhook_url: "https://hooks.example.org/pager"}]}
