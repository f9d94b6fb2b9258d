{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- $self := dict "root" $ "program" "alertmanager" -}}
{{- $name := include "tocsin.name" $self -}}
{{- $values := .Values.alertmanager -}}
{{- $annotations := dict -}}
{{- if eq (empty $values.config) (empty $values.configSecret) -}}
{{- fail "set either alertmanager.config or alertmanager.configSecret" -}}
{{- end -}}
{{- if and $values.configSecret $values.files -}}
{{- fail "alertmanager.files needs alertmanager.config; put them into your configSecret" -}}
{{- end -}}
{{- if $values.config }}
{{- $files := merge (dict "alertmanager.yml" (include "tocsin.text" $values.config)) $values.files -}}
{{- $_ := set $annotations "checksum/config" (toJson $files | sha256sum) -}}
apiVersion: v1
kind: Secret
metadata: {name: {{ $name }}, labels: {app: {{ $name }}}}
data:
  {{- range $file, $text := $files }}
  {{ quote $file }}: {{ b64enc $text | quote }}
  {{- end }}
---
{{- end }}
{{ include "tocsin.serviceAccount" (merge (dict "listsPods" (eq .Values.discovery "labels")) $self) }}
---
# The peers find each other by this name, also before they are ready, so all can start at once.
apiVersion: v1
kind: Service
metadata: {name: {{ $name }}, labels: {app: {{ $name }}}}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: {{ $name }}}
  ports:
  - {name: web, port: 9093, targetPort: web}
  - {name: gossip-tcp, port: 9094, targetPort: gossip-tcp}
  - {name: gossip-udp, port: 9094, targetPort: gossip-udp, protocol: UDP}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: {{ $name }}, labels: {app: {{ $name }}}}
spec:
  serviceName: {{ $name }}
  replicas: {{ $values.replicas }}
  podManagementPolicy: Parallel
  # Readiness does not wait for the peers, so a rollout gives each pod this time to join them.
  minReadySeconds: {{ $values.minReadySeconds }}
  selector: {matchLabels: {app: {{ $name }}}}
  template:
    metadata:
      {{- include "tocsin.podMetadata" (merge (dict "annotations" $annotations) $self) | nindent 6 }}
    spec:
      {{- include "tocsin.podSpec" $self | nindent 6 }}
      containers:
      - {{ include "tocsin.container" (merge (dict "health" "/-/healthy") $self) | indent 8 | trim }}
        - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
        args:
        - --config.file=/etc/alertmanager/alertmanager.yml
        - --storage.path=/alertmanager
        - {{ printf "--web.external-url=%s" (include "tocsin.externalURL" $self) | quote }}
        - --web.route-prefix=/
        - --cluster.listen-address=[$(POD_IP)]:9094
        - --cluster.peer={{ $name }}:9094
        {{- if eq .Values.discovery "labels" }}
        # DNS lags by up to 30 s, in which peers that start together would each notify.
        - --cluster.peer=k8s+app={{ $name }}
        {{- end }}
        # Pod addresses are reused: the label keeps another cluster's peers out.
        - --cluster.label=$(NAMESPACE)/{{ $name }}
        {{- if $values.gossipKeySecret }}
        - --cluster.encryption-key-file=/etc/gossip/keys
        {{- end }}
        {{- with $values.extraArgs }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        ports:
        - {name: web, containerPort: 9093}
        - {name: gossip-tcp, containerPort: 9094}
        - {name: gossip-udp, containerPort: 9094, protocol: UDP}
        volumeMounts:
        - {name: state, mountPath: /alertmanager}
        - {name: config, mountPath: /etc/alertmanager, readOnly: true}
        {{- if $values.gossipKeySecret }}
        - {name: gossip-keys, mountPath: /etc/gossip, readOnly: true}
        {{- end }}
        {{- with $values.extraVolumeMounts }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      volumes:
      - {name: config, secret: {secretName: {{ $values.configSecret | default $name }}}}
      {{- with $values.gossipKeySecret }}
      - {name: gossip-keys, secret: {secretName: {{ . }}}}
      {{- end }}
      {{- if not $values.persistence.enabled }}
      - {name: state, emptyDir: {}}
      {{- end }}
      {{- with $values.extraVolumes }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
  {{- if $values.persistence.enabled }}
  {{- include "tocsin.volumeClaim" (merge (dict "name" "state") $values.persistence) | nindent 2 }}
  {{- end }}
---
{{ include "tocsin.disruptionBudget" $self }}
