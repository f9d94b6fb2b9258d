{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- if .Values.networkPolicy.enabled }}
{{- range $program := list "alertmanager" "vmalert" }}
{{- $self := dict "root" $ "program" $program }}
{{- $name := include "tocsin.name" $self }}
{{- if include "tocsin.isEnabled" $self }}
---
# Outgoing connections are not limited: receivers and datasources can be anywhere.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "tocsin.metadata" $self }}
spec:
  podSelector: {matchLabels: {app: {{ $name }}}}
  policyTypes: [Ingress]
  ingress:
  {{- if eq $program "alertmanager" }}
  - from: [{podSelector: {matchLabels: {app: {{ $name }}}}}]
    ports: [{port: gossip-tcp}, {port: gossip-udp, protocol: UDP}]
  {{- end }}
  - from:
    - podSelector: {}
    {{- with $.Values.networkPolicy.from }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
    ports: [{port: web}]
{{- end }}
{{- end }}
{{- end }}
