{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- if ne (toString .Values.enabled) "false" }}
{{- range .Values.extraManifests }}
{{- range regexSplit `(?m)^---` (include "tocsin.text" .) -1 }}
{{- $object := fromYaml (print . "\n") }}
---
{{- /* Kubernetes ignores the namespace of a kind that has none. */}}
{{- if and (include "tocsin.namespace" $) $object.metadata (not $object.metadata.namespace) }}
{{- $_ := set $object.metadata "namespace" $.Release.Namespace }}
{{- /* toYaml rounds large numbers and loses some characters, so the text is edited where that gives the same object. */}}
{{- $field := print "namespace: " (quote $.Release.Namespace) }}
{{- $text := regexReplaceAll `(?m)^metadata:\s*\n( +)` . (print "${0}" $field "\n${1}") }}
{{- $text = regexReplaceAll `(?m)^metadata: +\{` $text (print "${0}" $field ", ") }}
{{ fromYaml (print $text "\n") | deepEqual $object | ternary $text (toYaml $object) }}
{{- else }}
{{ . }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
