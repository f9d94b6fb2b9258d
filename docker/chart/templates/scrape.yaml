{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- $kind := .Values.monitoring.scrape -}}
{{- with get (dict "PodMonitor" "monitoring.coreos.com/v1" "VMPodScrape" "operator.victoriametrics.com/v1beta1") $kind }}
{{- $apiVersion := . }}
{{- range $program := list "alertmanager" "vmalert" }}
{{- $name := include "tocsin.name" (dict "root" $ "program" $program) }}
---
apiVersion: {{ $apiVersion }}
kind: {{ $kind }}
metadata:
  name: {{ $name }}
  labels:
    {{- merge (dict "app" $name) $.Values.monitoring.labels | toYaml | nindent 4 }}
spec:
  jobLabel: app
  selector: {matchLabels: {app: {{ $name }}}}
  podMetricsEndpoints:
  - port: web
{{- end }}
{{- end }}
