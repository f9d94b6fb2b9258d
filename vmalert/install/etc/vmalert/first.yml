# Rules that vmalert evaluates; `vmalert -dryRun -rule=…` checks them, and
# `systemctl reload vmalert` activates them. Any *.yml beside this file is read as well.
groups:
  - name: first
    interval: 1m
    rules:
      # What a dead man's switch waits for: it always fires, so its absence shows that something
      # between here and you is broken. Delete it if nothing listens for it.
      - alert: Watchdog
        expr: vector(1)
        labels: {severity: none}
        annotations:
          summary: Alerts get through.

      - alert: TargetDown
        expr: up == 0
        for: 5m # how long it has to last before anybody is told
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }} on {{ $labels.instance }} does not answer.'
