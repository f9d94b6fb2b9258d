# SPDX-License-Identifier: Apache-2.0
# The rules of the example site, in the shape that Kubernetes sites have: recordings, guards, fixed summaries, and descriptions
# with the values. tests/e2e/example_site.py makes their alerts.
groups:
- name: recordings
  rules:
  - record: mountpoint:free:ratio
    expr: node_filesystem_avail_bytes / node_filesystem_size_bytes
  - record: instance:cpus:count
    expr: count by (instance) (node_cpu_seconds_total{mode="idle"})
  - record: claim:free:ratio
    expr: kubelet_volume_stats_available_bytes / kubelet_volume_stats_capacity_bytes
  - record: container:throttled:ratio
    expr: rate(container_cpu_cfs_throttled_periods_total[5m]) / rate(container_cpu_cfs_periods_total[5m])
  - record: service:requests:rate
    expr: sum by (namespace, service) (rate(http_requests_total[5m]))
  - record: service:errors:ratio
    expr: sum by (namespace, service) (rate(http_requests_total{code=~"5.."}[5m])) / service:requests:rate
  - record: service:latency:p99
    expr: histogram_quantile(0.99, sum by (namespace, service, le) (rate(http_request_duration_seconds_bucket[5m])))

- name: general
  rules:
  - alert: Watchdog
    expr: vector(1)
    labels: {severity: none}
    annotations:
      summary: Alerting works.
      description: "It always fires, for the dead man's switch."
  - alert: InfoInhibitor
    expr: >-
      group by (namespace) (ALERTS{severity="info"})
      unless group by (namespace) (ALERTS{severity=~"warning|critical", alertstate="firing"})
    labels: {severity: none}
    annotations:
      summary: Alerts of the severity info are inhibited.
      description: "Nothing more severe fires in {{ $labels.namespace }}."
  - alert: TargetDown
    expr: 1 - avg by (namespace, job, service) (up) > 0.1
    for: 2m
    labels: {severity: warning}
    annotations:
      summary: Targets cannot be scraped.
      description: "{{ $value | humanizePercentage }} of the targets of {{ $labels.job }} in {{ $labels.namespace }} are down."
      runbook_url: https://runbooks.example.org/general/targetdown

- name: workloads
  rules:
  - alert: PodRestarting
    expr: increase(kube_pod_container_status_restarts_total{job="kube-state-metrics"}[15m]) > 3
    for: 2m
    labels: {severity: warning}
    annotations:
      summary: A pod keeps restarting.
      description: "The container {{ $labels.container }} of {{ $labels.namespace }}/{{ $labels.pod }} has restarted {{ $value | humanize }} times in 15 minutes."
      runbook_url: https://runbooks.example.org/workloads/podrestarting
  - alert: PodNotReady
    expr: >-
      kube_pod_status_ready{job="kube-state-metrics", condition="true"} == 0
      unless on (namespace, pod) kube_pod_owner{owner_kind="Job"}
    for: 2m
    labels: {severity: warning}
    annotations:
      summary: A pod is not ready.
      description: "{{ $labels.namespace }}/{{ $labels.pod }} gets no traffic."
      runbook_url: https://runbooks.example.org/workloads/podnotready
  - alert: ContainerOutOfMemory
    expr: increase(container_oom_events_total{job="kubelet"}[2m]) > 0
    labels: {severity: warning}
    annotations:
      summary: A container ran out of memory.
      description: "The kernel has killed {{ $labels.container }} in {{ $labels.namespace }}/{{ $labels.pod }}."
      runbook_url: https://runbooks.example.org/workloads/containeroutofmemory
  - alert: ContainerThrottled
    expr: container:throttled:ratio{job="kubelet"} > 0.25
    for: 3m
    labels: {severity: info}
    annotations:
      summary: A container is at its CPU limit.
      description: "{{ $labels.container }} in {{ $labels.namespace }}/{{ $labels.pod }} is throttled {{ $value | humanizePercentage }} of the time."
      runbook_url: https://runbooks.example.org/workloads/containerthrottled
  - alert: ReplicasMissing
    expr: kube_deployment_status_replicas_unavailable{job="kube-state-metrics"} > 0 and kube_deployment_spec_paused == 0
    for: 2m
    labels: {severity: warning}
    annotations:
      summary: A deployment lacks replicas.
      description: "{{ $labels.namespace }}/{{ $labels.deployment }} lacks {{ $value | humanize }} of its replicas."
      runbook_url: https://runbooks.example.org/workloads/replicasmissing
  - alert: StatefulSetDown
    expr: kube_statefulset_status_replicas_ready{job="kube-state-metrics"} == 0 and kube_statefulset_replicas > 0
    for: 2m
    labels: {severity: critical}
    annotations:
      summary: A StatefulSet has no ready pod.
      description: "{{ $labels.namespace }}/{{ $labels.statefulset }} serves nothing."
      runbook_url: https://runbooks.example.org/workloads/statefulsetdown
  - alert: DaemonSetIncomplete
    expr: kube_daemonset_status_number_unavailable{job="kube-state-metrics"} > 0
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: A DaemonSet lacks pods.
      description: "{{ $labels.namespace }}/{{ $labels.daemonset }} does not run on {{ $value | humanize }} nodes."
      runbook_url: https://runbooks.example.org/workloads/daemonsetincomplete
  - alert: JobFailed
    expr: kube_job_failed{job="kube-state-metrics", condition="true"} > 0
    for: 2m
    labels: {severity: warning}
    annotations:
      summary: A job has failed.
      description: "{{ $labels.namespace }}/{{ $labels.job_name }} has used up its retries. Delete it to resolve this alert."
      runbook_url: https://runbooks.example.org/workloads/jobfailed
  - alert: QuotaNearlyUsed
    expr: kube_resourcequota{job="kube-state-metrics", type="used"} / ignoring (type) kube_resourcequota{type="hard"} > 0.9
    for: 15m
    labels: {severity: info}
    annotations:
      summary: A quota is nearly used up.
      description: "{{ $labels.namespace }} uses {{ $value | humanizePercentage }} of its {{ $labels.resource }}."
      runbook_url: https://runbooks.example.org/workloads/quotanearlyused
  - alert: VolumeFilling
    expr: >-
      claim:free:ratio{job="kubelet"} < 0.15
      unless on (namespace, persistentvolumeclaim) kube_persistentvolumeclaim_access_mode{access_mode="ReadOnlyMany"} == 1
    for: 2m
    labels: {severity: warning}
    annotations:
      summary: A volume is running out of space.
      description: "The claim {{ $labels.namespace }}/{{ $labels.persistentvolumeclaim }} has {{ $value | humanizePercentage }} left."
      runbook_url: https://runbooks.example.org/workloads/volumefilling
  - alert: VolumeFilling
    expr: >-
      claim:free:ratio{job="kubelet"} < 0.03
      unless on (namespace, persistentvolumeclaim) kube_persistentvolumeclaim_access_mode{access_mode="ReadOnlyMany"} == 1
    for: 2m
    labels: {severity: critical}
    annotations:
      summary: A volume is running out of space.
      description: "The claim {{ $labels.namespace }}/{{ $labels.persistentvolumeclaim }} has {{ $value | humanizePercentage }} left."
      runbook_url: https://runbooks.example.org/workloads/volumefilling

- name: nodes
  rules:
  - alert: NodeDown
    expr: >-
      kube_node_status_condition{job="kube-state-metrics", condition="Ready", status="true"} == 0
      and on (node) kube_node_spec_unschedulable == 0
    for: 2m
    labels: {severity: critical}
    annotations:
      summary: A node is not ready.
      description: "The pods of {{ $labels.node }} will be evicted."
      runbook_url: https://runbooks.example.org/nodes/nodedown
  - alert: NodeOverloaded
    expr: node_load15{job="node-exporter"} / on (instance) group_left () instance:cpus:count > 2
    for: 2m
    labels: {severity: warning}
    annotations:
      summary: A node has more work than CPUs.
      description: "{{ $labels.instance }} has a load of {{ $value | humanize }} per CPU."
      runbook_url: https://runbooks.example.org/nodes/nodeoverloaded
  - alert: NodeMemoryLow
    expr: node_memory_MemAvailable_bytes{job="node-exporter"} / node_memory_MemTotal_bytes < 0.1
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: A node is short of memory.
      description: "{{ $labels.instance }} has {{ $value | humanizePercentage }} left."
      runbook_url: https://runbooks.example.org/nodes/nodememorylow
  - alert: NodeClockWrong
    expr: abs(node_timex_offset_seconds{job="node-exporter"}) > 0.5
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: A node's clock is wrong.
      description: "{{ $labels.instance }} is off by {{ $value | humanize }} s."
      runbook_url: https://runbooks.example.org/nodes/nodeclockwrong
  - alert: DiskFilling
    expr: mountpoint:free:ratio{job="node-exporter"} < 0.15 and node_filesystem_readonly == 0
    for: 2m
    labels: {severity: warning}
    annotations:
      summary: A file system is running out of space.
      description: "{{ $labels.mountpoint }} ({{ $labels.device }}) of {{ $labels.instance }} has {{ $value | humanizePercentage }} left."
      runbook_url: https://runbooks.example.org/nodes/diskfilling
  - alert: DiskFilling
    expr: mountpoint:free:ratio{job="node-exporter"} < 0.03 and node_filesystem_readonly == 0
    for: 2m
    labels: {severity: critical}
    annotations:
      summary: A file system is running out of space.
      description: "{{ $labels.mountpoint }} ({{ $labels.device }}) of {{ $labels.instance }} has {{ $value | humanizePercentage }} left."
      runbook_url: https://runbooks.example.org/nodes/diskfilling

- name: services
  rules:
  - alert: RequestsFailing
    expr: service:errors:ratio > 0.05 and service:requests:rate > 0
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: A service fails requests.
      description: "{{ $labels.namespace }}/{{ $labels.service }} fails {{ $value | humanizePercentage }} of its requests."
      runbook_url: https://runbooks.example.org/services/requestsfailing
  - alert: RequestsSlow
    expr: service:latency:p99 > 1 and service:requests:rate > 0
    for: 1m
    labels: {severity: warning}
    annotations:
      summary: A service responds slowly.
      description: "{{ $labels.namespace }}/{{ $labels.service }} takes {{ $value | humanize }} s for its slowest requests."
      runbook_url: https://runbooks.example.org/services/requestsslow
  - alert: QueueBacklog
    expr: queue_messages_ready{job="broker"} > 100
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: A queue is backing up.
      description: "{{ $value | humanize }} messages wait in {{ $labels.queue }}, partition {{ $labels.partition }}."
      runbook_url: https://runbooks.example.org/services/queuebacklog
  - alert: CertificateExpiring
    expr: (probe_ssl_earliest_cert_expiry - time()) / 86400 < 14
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: A certificate expires soon.
      description: "{{ $labels.instance }} has {{ $value | humanize }} days left."
      runbook_url: https://runbooks.example.org/services/certificateexpiring
