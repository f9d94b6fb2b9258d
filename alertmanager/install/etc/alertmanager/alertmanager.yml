# Which receivers are notified of which alerts. `amtool check-config` checks this file, and
# `systemctl reload alertmanager` activates it.

route:
  # Alerts with the same values of these labels make one notification.
  group_by: [alertname]
  group_wait: 30s      # how long a new group collects alerts before its first message
  group_interval: 5m   # the least time between two messages about changes of a group
  repeat_interval: 4h  # how often people are reminded while nothing changes
  receiver: nobody     # for whatever no route below takes
  routes:
    # - matchers: ['severity="critical"']
    #   receiver: people

receivers:
  - name: nobody # alerts are shown at http://localhost:9093 and by `amtool alert`, and nobody is told
  # - name: people
  #   webhook_configs:
  #     - url: http://localhost:5001/
  #   email_configs:
  #     - to: oncall@example.org
  #       from: alertmanager@example.org
  #       smarthost: localhost:25

# While an alert of the first kind fires, those of the second kind with equal labels are not notified.
inhibit_rules:
  - source_matchers: ['severity="critical"']
    target_matchers: ['severity="warning"']
    equal: [alertname, instance]

# Files with notification templates.
templates: ['templates/*.tmpl']
