# Rules that vmalert evaluates; `vmalert -dryRun -rule=…` checks them, and
# `systemctl reload vmalert` activates them. Any *.yml beside this file is read as well.
groups:
  - name: first
    interval: 1m
    rules:
      # For a dead man's switch: it always fires, so its absence shows that vmalert, Alertmanager or
      # the receiver is broken. It is resent while the datasource is down. Delete it if unused.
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
