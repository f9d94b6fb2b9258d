{{/* SPDX-License-Identifier: Apache-2.0 */}}

{{/*
A Job that checks a program's new files and flags with its new image, before Helm changes any other object. A rollback is
checked too, because the previous revision may be one that failed this check.

Also takes "data" (the files, in base64), their "mountPath", "checks" (container name: command or args), and "configMaps",
which are mounted at /rules.

The Job must start before the release's other objects exist, and beside the running pods. So it has none of the chart's
service account, anti-affinity and sidecars, Secrets and ConfigMaps are optional, and any other volume is empty.
*/}}
{{- define "tocsin.check" -}}
{{- if dig "check" "enabled" true (get .root.Values .program) -}}
{{- $values := get .root.Values .program -}}
{{- $name := print (include "tocsin.name" .) "-check" -}}
{{- $labels := dict "app" $name "app.kubernetes.io/name" (print .program "-check") -}}
{{- $hook := dict "helm.sh/hook" "pre-install,pre-upgrade,pre-rollback" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" -}}
{{- $object := dict "root" .root "program" .program "suffix" "-check" "labels" $labels -}}
{{- $spec := omit (include "tocsin.podSpec" . | fromYaml) "serviceAccountName" "topologySpreadConstraints" "initContainers" "readinessGates" -}}
{{- with $spec.affinity }}{{ $_ := set $spec "affinity" (pick . "nodeAffinity") }}{{ end -}}
{{- $_ := set $spec "restartPolicy" "Never" -}}
{{- $_ := set $spec "automountServiceAccountToken" false -}}
{{- $env := deepCopy (default list $values.extraEnv) -}}
{{- range $env }}{{ range pick (default dict .valueFrom) "secretKeyRef" "configMapKeyRef" }}{{ $_ := set . "optional" true }}{{ end }}{{ end -}}
---
apiVersion: v1
kind: Secret
{{ include "tocsin.metadata" (merge (dict "annotations" (merge (dict "helm.sh/hook-weight" "-1") $hook)) $object) }}
data:
  {{- toYaml .data | nindent 2 }}
---
apiVersion: batch/v1
kind: Job
{{ include "tocsin.metadata" (merge (dict "annotations" (merge (dict "helm.sh/hook-output-log-policy" "hook-failed") $hook)) $object) }}
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      labels:
        {{- include "tocsin.labels" $object | nindent 8 }}
      # The Job would never end with a service mesh's sidecar.
      annotations: {sidecar.istio.io/inject: "false", linkerd.io/inject: disabled}
    spec:
      {{- toYaml $spec | nindent 6 }}
      containers:
      {{- range $check, $line := .checks }}
      - name: {{ $check }}
        {{- toYaml $line | nindent 8 }}
        {{- include "tocsin.image" $ | nindent 8 }}
        env:
        - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        {{- with $env }}{{ toYaml . | nindent 8 }}{{ end }}
        {{- if eq $.program "vmalert" }}
        - {name: DATASOURCE, value: {{ quote $values.datasourceURL }}}
        - {name: POD_NAME, value: {{ include "tocsin.name" $ }}-0}
        {{- end }}
        volumeMounts:
        - {name: checked, mountPath: {{ $.mountPath }}, readOnly: true}
        {{- if $.configMaps }}
        - {name: rules, mountPath: /rules, readOnly: true}
        {{- end }}
        {{- range $values.extraVolumeMounts }}
        {{- if not (has .name (list "state" "data" "config" "rules" "gossip-keys")) }}{{ list . | toYaml | nindent 8 }}{{ end }}
        {{- end }}
      {{- end }}
      volumes:
      - {name: checked, secret: {secretName: {{ $name }}}}
      {{- with .configMaps }}
      - name: rules
        projected:
          sources:
          {{- range . }}
          - configMap: {name: {{ quote . }}, optional: true}
          {{- end }}
      {{- end }}
      {{- range concat (default list $values.extraVolumes) (default list $values.podSpec.volumes) | deepCopy }}
      {{- range pick . "secret" "configMap" }}{{ $_ := set . "optional" true }}{{ end }}
      {{- range dig "projected" "sources" list . }}{{ range pick . "secret" "configMap" }}{{ $_ := set . "optional" true }}{{ end }}{{ end }}
      {{- or .secret .configMap .projected | empty | ternary (dict "name" .name "emptyDir" dict) . | list | toYaml | nindent 6 }}
      {{- end }}
{{- end }}
{{- end }}
