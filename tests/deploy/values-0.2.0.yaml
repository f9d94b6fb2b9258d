# SPDX-License-Identifier: Apache-2.0
# The defaults of the chart 0.2.0.
namePrefix: null
discovery: labels
image:
  registry: localhost/tocsin
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []
alertmanager:
  replicas: 3
  config: null
  files: {}
  configSecret: ""
  gossipKeySecret: ""
  externalURL: ""
  persistence: {enabled: true, size: 1Gi, storageClass: ""}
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
  podSpec: {}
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
  remoteReadURL: null
  remoteWriteURL: null
  rules: {}
  ruleConfigMaps: []
  skipInvalidFiles: true
  shardReplicationFactor: 0
  externalURL: ""
  keepState: true
  persistence: {enabled: false, size: 1Gi, storageClass: ""}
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
  alerts: true
  scrape: annotations
  labels: {}
networkPolicy:
  enabled: false
  from: []
