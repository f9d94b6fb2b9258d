{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- $self := dict "root" $ "program" "vmalert" -}}
{{- $name := include "tocsin.name" $self -}}
{{- $alertmanager := include "tocsin.name" (dict "root" $ "program" "alertmanager") -}}
{{- $values := .Values.vmalert -}}
{{- $hasShards := gt (int $values.shardReplicationFactor) 0 -}}
{{- $listsPods := or $hasShards (eq .Values.discovery "labels") -}}
{{- $isStateful := or $hasShards $values.persistence.enabled -}}
{{- if gt (int $values.shardReplicationFactor) (max 1 (int $values.replicas)) -}}
{{- fail "vmalert.shardReplicationFactor exceeds vmalert.replicas" -}}
{{- end -}}
{{- $rules := merge (dict) $values.rules -}}
{{- if .Values.monitoring.alerts -}}
{{- if hasKey $rules "tocsin.yml" }}{{ fail "monitoring.alerts uses the file name tocsin.yml of vmalert.rules" }}{{ end -}}
{{- $_ := set $rules "tocsin.yml" (.Files.Get "files/alerts.yml") -}}
{{- end -}}
{{- if $rules }}
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ $name }}, labels: {app: {{ $name }}}}
data:
  {{- range $file, $content := $rules }}
  {{- dict $file (include "tocsin.text" $content) | toYaml | nindent 2 }}
  {{- end }}
---
{{- end }}
{{ include "tocsin.serviceAccount" (merge (dict "listsPods" $listsPods) $self) }}
---
apiVersion: v1
kind: Service
metadata: {name: {{ $name }}, labels: {app: {{ $name }}}}
spec:
  selector: {app: {{ $name }}}
  ports:
  - {name: web, port: 8880, targetPort: web}
---
apiVersion: apps/v1
kind: {{ ternary "StatefulSet" "Deployment" $isStateful }}
metadata: {name: {{ $name }}, labels: {app: {{ $name }}}}
spec:
  replicas: {{ $values.replicas }}
  {{- if $isStateful }}
  serviceName: {{ $name }}
  podManagementPolicy: Parallel
  {{- else }}
  strategy: {rollingUpdate: {maxUnavailable: 0, maxSurge: 1}}
  {{- end }}
  # Long enough for the first evaluation of a new pod, before the next old one stops.
  minReadySeconds: {{ $values.minReadySeconds }}
  selector: {matchLabels: {app: {{ $name }}}}
  template:
    metadata:
      {{- include "tocsin.podMetadata" $self | nindent 6 }}
    spec:
      {{- include "tocsin.podSpec" $self | nindent 6 }}
      containers:
      - {{ include "tocsin.container" (merge (dict "health" "/health") $self) | indent 8 | trim }}
        - {name: DATASOURCE, value: {{ required "set vmalert.datasourceURL" $values.datasourceURL | quote }}}
        {{- if $hasShards }}
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        {{- end }}
        args:
        - -enableTCP6
        - -rule=/rules/*.yml
        - -rule=/rules/*.yaml
        {{- if $values.skipInvalidFiles }}
        - -rule.skipInvalidFiles
        {{- end }}
        - -configCheckInterval=30s
        {{- if $values.keepState }}
        - -storageDataPath=/vmalert-data
        {{- end }}
        - -datasource.url=$(DATASOURCE)
        {{- range $flag, $url := dict "remoteRead" $values.remoteReadURL "remoteWrite" $values.remoteWriteURL }}
        {{- if not (kindIs "string" $url) }}
        - -{{ $flag }}.url=$(DATASOURCE)
        {{- else if $url }}
        - {{ printf "-%s.url=%s" $flag $url | quote }}
        {{- end }}
        {{- end }}
        {{- if eq .Values.discovery "labels" }}
        - -notifier.selector=app={{ $alertmanager }}
        {{- else }}
        {{- range until (int .Values.alertmanager.replicas) }}
        - -notifier.url=http://{{ $alertmanager }}-{{ . }}.{{ $alertmanager }}:9093
        {{- end }}
        {{- end }}
        {{- if $hasShards }}
        - -cluster.selector=app={{ $name }}
        - -cluster.membersCount={{ $values.replicas }}
        - -cluster.memberNum=$(POD_NAME)
        - -cluster.replicationFactor={{ $values.shardReplicationFactor }}
        {{- end }}
        # The same for all replicas, so that they send equal alerts.
        - {{ printf "-external.url=%s" (include "tocsin.externalURL" $self) | quote }}
        {{- with $values.extraArgs }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        ports:
        - {name: web, containerPort: 8880}
        volumeMounts:
        - {name: rules, mountPath: /rules, readOnly: true}
        - {name: data, mountPath: /vmalert-data}
        {{- with $values.extraVolumeMounts }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      volumes:
      {{- if not $values.persistence.enabled }}
      - {name: data, emptyDir: {}}
      {{- end }}
      - name: rules
        projected:
          sources:
          {{- range concat (ternary list (list $name) (empty $rules)) $values.ruleConfigMaps }}
          - configMap: {name: {{ . }}}
          {{- end }}
      {{- with $values.extraVolumes }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
  {{- if $values.persistence.enabled }}
  {{- include "tocsin.volumeClaim" (merge (dict "name" "data") $values.persistence) | nindent 2 }}
  {{- end }}
---
{{ include "tocsin.disruptionBudget" $self }}
