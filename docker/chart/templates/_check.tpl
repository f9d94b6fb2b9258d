{{/* SPDX-License-Identifier: Apache-2.0 */}}

{{/* The YAML documents of a text or a mapping, as the list `items`. */}}
{{- define "tocsin.documents" -}}
{{- $items := list -}}
{{- range regexSplit `(?m)^---` (include "tocsin.text" .) -1 }}{{ $items = append $items (fromYaml .) }}{{ end -}}
{{ toJson (dict "items" $items) }}
{{- end }}

{{/*
Redirects a reference to a Secret or ConfigMap of extraManifests to the Job's copy, and makes any other optional. Takes
"copies", "kind", the "reference", and the "key" that has the name.
*/}}
{{- define "tocsin.redirect" -}}
{{- with get .copies (print .kind "/" (get .reference .key)) }}{{ $_ := set $.reference $.key .metadata.name }}{{ end -}}
{{- $_ := set .reference "optional" true -}}
{{- end }}

{{/*
A Job that checks a program's new files with its new image, before Helm changes any other object. A rollback is checked
too, because the previous revision may be one that failed this check.

Also takes "data" (the files, in base64), their "mountPath", "container" (command and args), and "configMaps" with rules.

The Job must start before the release's other objects exist, and beside the running pods. So it gets copies of the Secrets
and ConfigMaps in extraManifests, and empty directories for volumes of other kinds. It has no sidecars, no anti-affinity,
no priority class, and a service account only if that exists outside the release.
*/}}
{{- define "tocsin.check" -}}
{{- if (get .root.Values .program).check.enabled -}}
{{- $values := get .root.Values .program | deepCopy -}}
{{- $name := print (include "tocsin.name" .) "-check" -}}
{{- $component := dict "app.kubernetes.io/component" "check" -}}
{{- $labels := merge (dict "app" $name "app.kubernetes.io/name" (print .program "-check")) $component $values.podLabels -}}
{{- $hook := dict "helm.sh/hook" "pre-install,pre-upgrade,pre-rollback" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" -}}
{{- $early := merge (dict "helm.sh/hook-weight" "-1") $hook -}}
{{- $object := dict "root" .root "program" .program "suffix" "-check" "labels" $labels -}}

{{- $copies := dict -}}
{{- $ownAccounts := list (include "tocsin.name" .) -}}
{{- range .root.Values.extraManifests }}{{ range (include "tocsin.documents" . | fromJson).items -}}
{{- if has .kind (list "Secret" "ConfigMap") -}}
{{- $metadata := dict "name" (print $name "-" (len $copies)) "labels" $component "annotations" $early -}}
{{- with include "tocsin.namespace" $.root }}{{ $_ := set $metadata "namespace" . }}{{ end -}}
{{- $_ := set $copies (print .kind "/" .metadata.name) (set (omit . "metadata" "immutable") "metadata" $metadata) -}}
{{- else if eq (toString .kind) "ServiceAccount" }}{{ $ownAccounts = append $ownAccounts .metadata.name }}{{ end -}}
{{- end }}{{ end -}}
{{- $secret := dict "copies" $copies "kind" "Secret" "key" "name" -}}
{{- $configMap := dict "copies" $copies "kind" "ConfigMap" "key" "name" -}}

{{- $spec := omit (include "tocsin.podSpec" . | fromYaml) "topologySpreadConstraints" "initContainers" "readinessGates" "priorityClassName" -}}
{{- $_ := set $spec "restartPolicy" "Never" -}}
{{- $_ := set $spec "automountServiceAccountToken" false -}}
{{- if has $spec.serviceAccountName $ownAccounts }}{{ $_ := unset $spec "serviceAccountName" }}{{ end -}}
{{- with $spec.affinity }}{{ $_ := set $spec "affinity" (pick . "nodeAffinity") }}{{ end -}}
{{- range $spec.imagePullSecrets }}{{ include "tocsin.redirect" (set $secret "reference" .) }}{{ $_ := unset . "optional" }}{{ end -}}
{{- range $values.extraEnv }}{{ with .valueFrom -}}
{{- with .secretKeyRef }}{{ include "tocsin.redirect" (set $secret "reference" .) }}{{ end -}}
{{- with .configMapKeyRef }}{{ include "tocsin.redirect" (set $configMap "reference" .) }}{{ end -}}
{{- end }}{{ end -}}

{{- $volumes := concat (default list $values.extraVolumes) (default list $values.podSpec.volumes) -}}
{{- $mounts := list (dict "name" "checked" "mountPath" .mountPath) -}}
{{- range $volume := $volumes }}{{ range $values.extraVolumeMounts }}{{ if eq .name $volume.name }}{{ $mounts = append $mounts . }}{{ end }}{{ end }}{{ end -}}
{{- $sources := list -}}
{{- range $i, $rules := .configMaps -}}
{{- $sources = append $sources (dict "configMap" (dict "name" $rules)) -}}
{{- if hasKey $copies (print "ConfigMap/" $rules) -}}
{{- $volumes = append $volumes (dict "name" (print "rule-files-" $i) "configMap" (dict "name" $rules)) -}}
{{- $mounts = append $mounts (dict "name" (print "rule-files-" $i) "mountPath" (print "/rule-files/" $rules)) -}}
{{- end -}}
{{- end -}}
{{- with $sources -}}
{{- $volumes = append $volumes (dict "name" "rules" "projected" (dict "sources" .)) -}}
{{- $mounts = append $mounts (dict "name" "rules" "mountPath" "/rules") -}}
{{- end -}}
{{- range $volumes -}}
{{- with .secret }}{{ include "tocsin.redirect" (dict "copies" $copies "kind" "Secret" "key" "secretName" "reference" .) }}{{ end -}}
{{- with .configMap }}{{ include "tocsin.redirect" (set $configMap "reference" .) }}{{ end -}}
{{- range dig "projected" "sources" list . -}}
{{- with .secret }}{{ include "tocsin.redirect" (set $secret "reference" .) }}{{ end -}}
{{- with .configMap }}{{ include "tocsin.redirect" (set $configMap "reference" .) }}{{ end -}}
{{- end -}}
{{- end -}}

{{- range $copies }}
---
{{ toYaml . }}
{{- end }}
---
apiVersion: v1
kind: Secret
{{ include "tocsin.metadata" (merge (dict "annotations" $early) $object) }}
data:
  {{- toYaml .data | nindent 2 }}
{{- $job := include "tocsin.checkSpec" (dict "root" .root "program" .program "container" .container "values" $values "labels" $labels "spec" $spec "mounts" $mounts "volumes" $volumes) }}
{{- /* `kubectl apply` can neither change a Job nor run it again, so each different check has a name of its own. */}}
{{- $hash := list $job .data $copies | toJson | sha256sum | trunc 8 }}
{{- $annotations := merge (dict "helm.sh/hook-output-log-policy" "hook-failed") $hook }}
---
apiVersion: batch/v1
kind: Job
{{ include "tocsin.metadata" (merge (dict "name" (trunc 54 $name) "suffix" (print "-" $hash) "annotations" $annotations) $object) }}
{{ $job }}
{{- end }}
{{- end }}

{{/* Also takes the program's "values", and the pod's "labels", "spec", "container", "mounts" and "volumes". */}}
{{- define "tocsin.checkSpec" -}}
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      labels:
        {{- include "tocsin.labels" . | nindent 8 }}
      # The Job would never end with a service mesh's sidecar.
      annotations: {sidecar.istio.io/inject: "false", linkerd.io/inject: disabled}
    spec:
      {{- toYaml .spec | nindent 6 }}
      containers:
      - name: check
        {{- toYaml .container | nindent 8 }}
        {{- include "tocsin.image" . | nindent 8 }}
        resources:
          {{- dig "check" "resources" dict .values | default .values.resources | toYaml | nindent 10 }}
        env:
        - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        {{- with .values.extraEnv }}{{ toYaml . | nindent 8 }}{{ end }}
        {{- if eq .program "vmalert" }}
        - {name: DATASOURCE, value: {{ quote .values.datasourceURL }}}
        - {name: POD_NAME, value: {{ include "tocsin.name" . }}-0}
        {{- end }}
        volumeMounts:
        {{- toYaml .mounts | nindent 8 }}
      volumes:
      - {name: checked, secret: {secretName: {{ include "tocsin.name" . }}-check}}
      {{- range .volumes }}
      {{- or .secret .configMap .projected | empty | ternary (dict "name" .name "emptyDir" dict) . | list | toYaml | nindent 6 }}
      {{- end }}
{{- end }}
