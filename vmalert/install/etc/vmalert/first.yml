# Rules that vmalert evaluates; `vmalert -dryRun -rule=…` checks them, and
# `systemctl reload vmalert` activates them. Any *.yml beside this file is read as well.
groups:
  - name: first
    interval: 1m
    rules:
      # For a dead man's switch. This alert always fires. Its notifications stop if the datasource,
      # vmalert, Alertmanager or the receiver is down. Delete the rule if you do not use it.
      - alert: Watchdog
        expr: vector(1)
        labels: {severity: none}
        annotations:
          summary: Alerts get through.

      - alert: TargetDown
        expr: up == 0
        for: 5m # how long the condition must hold before the alert fires
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }} on {{ $labels.instance }} does not respond.'
