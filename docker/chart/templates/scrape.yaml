{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- $kind := .Values.monitoring.scrape -}}
{{- with get (dict "PodMonitor" "monitoring.coreos.com/v1" "VMPodScrape" "operator.victoriametrics.com/v1beta1") $kind }}
{{- $apiVersion := . }}
{{- range $program := list "alertmanager" "vmalert" }}
{{- $self := dict "root" $ "program" $program }}
{{- $endpoint := dict "port" "web" "scheme" (include "tocsin.scheme" $self) "path" (print (include "tocsin.pathPrefix" $self) "/metrics") }}
{{- if include "tocsin.isEnabled" $self }}
---
apiVersion: {{ $apiVersion }}
kind: {{ $kind }}
{{ include "tocsin.metadata" (merge (dict "labels" $.Values.monitoring.labels) $self) }}
spec:
  jobLabel: app
  selector: {matchLabels: {app: {{ include "tocsin.name" $self }}}}
  podMetricsEndpoints:
  {{- merge (dict) (dig "scrapeEndpoint" dict (get $.Values $program)) $endpoint | list | toYaml | nindent 2 }}
{{- end }}
{{- end }}
{{- end }}
