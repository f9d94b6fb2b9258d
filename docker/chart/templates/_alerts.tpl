{{/* SPDX-License-Identifier: Apache-2.0 */}}

{{/*
Takes the root. The shipped rules, with this release's numbers of replicas. They are written into the expression, because a
recording rule would need remote write. Scrapers put the pods' label `app` into either `job` or `app`.
*/}}
{{- define "tocsin.alerts" -}}
{{- $namespace := "" -}}
{{- with include "tocsin.namespace" . }}{{ $namespace = printf `, namespace=~"%s|"` . }}{{ end -}}
{{- $wanted := "job:tocsin_replicas:wanted" -}}
{{- range $program := list "alertmanager" "vmalert" -}}
{{- $self := dict "root" $ "program" $program -}}
{{- if include "tocsin.isEnabled" $self }}{{ range list "job" "app" -}}
{{- $pods := printf "tocsin_safe_mode{%s=%q%s}" . (include "tocsin.name" $self) $namespace -}}
{{- $wanted = printf "%s or 0 * %s + %d" $wanted $pods (int (get $.Values $program).replicas) -}}
{{- end }}{{ end -}}
{{- end -}}
{{ .Files.Get "files/alerts.yml" | replace "(job:tocsin_replicas:wanted)" (printf "(%s)" $wanted) }}
{{- end }}
