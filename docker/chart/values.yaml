# SPDX-License-Identifier: Apache-2.0
# Required: vmalert.datasourceURL, and alertmanager.config or alertmanager.configSecret.

# In front of the names of all objects. null: the release's name and "-".
namePrefix: null

# How both programs find the Alertmanagers. labels: by Kubernetes' API, with a Role for pods.
# names: by DNS alone; peers that start together may then notify twice for up to a minute.
discovery: labels

image:
  # Where you pushed the images. "localhost" pulls nothing from the internet.
  registry: localhost/tocsin
  # Empty: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

alertmanager:
  replicas: 3
  # alertmanager.yml, as text or as a mapping. A change replaces the pods one by one.
  # In a mapping, here and in vmalert.rules, Helm rewrites unquoted values such as no, 1.10 and 010.
  config: null
  # More files beside it in /etc/alertmanager, such as templates: name and text.
  files: {}
  # Instead of both: an existing Secret with alertmanager.yml.
  configSecret: ""
  # An existing Secret whose entry "keys" encrypts gossip: one key in base64 per line.
  gossipKeySecret: ""
  # For links in notifications. Empty: the Service's address inside the cluster.
  # Both programs serve at "/": an ingress must strip the path of an external URL.
  externalURL: ""
  persistence: {enabled: true, size: 1Gi, storageClass: ""}
  # A rollout waits this long after each pod, which has then joined its peers.
  minReadySeconds: 30
  resources:
    requests: {cpu: 50m, memory: 64Mi}
    limits: {memory: 256Mi}
  extraArgs: []
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []
  podAnnotations: {}
  podLabels: {}
  # Fields that extend or replace those of the pod's spec: tolerations, affinity, serviceAccountName, …
  podSpec: {}
  # On OpenShift set runAsUser, runAsGroup and fsGroup to null.
  podSecurityContext:
    runAsNonRoot: true
    runAsUser: 65534
    runAsGroup: 65534
    fsGroup: 65534
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}

vmalert:
  replicas: 2
  datasourceURL: ""
  # null: the datasource. Empty: none. Without remote write, a file with a recording rule is invalid.
  remoteReadURL: null
  remoteWriteURL: null
  # Rule files: name and content, as a mapping or as text. Changes need no restart.
  rules: {}
  # Existing ConfigMaps with more rule files, named *.yml or *.yaml.
  ruleConfigMaps: []
  # A pod with an invalid rule file evaluates the other files, and does not become ready.
  skipInvalidFiles: true
  # Above 0, the replicas share the rule groups, and this many evaluate each group.
  shardReplicationFactor: 0
  # For links in alerts. Empty: the Service's address inside the cluster.
  externalURL: ""
  # Keep the alerts' state in a file. Without persistence it lasts as long as the pod.
  keepState: true
  persistence: {enabled: false, size: 1Gi, storageClass: ""}
  # A rollout waits this long after each pod: at least the longest evaluation interval.
  minReadySeconds: 60
  resources:
    requests: {cpu: 50m, memory: 64Mi}
    limits: {memory: 500Mi}
  extraArgs: []
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []
  podAnnotations: {}
  podLabels: {}
  podSpec: {}
  podSecurityContext:
    runAsNonRoot: true
    runAsUser: 65534
    runAsGroup: 65534
    fsGroup: 65534
    seccompProfile: {type: RuntimeDefault}

monitoring:
  # Load the alerts about the two programs. They need the pods to be scraped into the datasource.
  alerts: true
  # annotations (prometheus.io/scrape), PodMonitor, VMPodScrape or none.
  scrape: annotations
  # Of the PodMonitor or VMPodScrape.
  labels: {}

networkPolicy:
  # Gossip only between the Alertmanagers, and HTTP only from this namespace and from `from`.
  enabled: false
  from: []
