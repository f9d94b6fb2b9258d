{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- range .Values.extraManifests }}
---
{{ include "tocsin.text" . }}
{{- end }}
