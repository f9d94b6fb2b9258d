{{/* SPDX-License-Identifier: Apache-2.0 */}}

{{/* Helpers for one program take (dict "root" $ "program" "vmalert"). */}}

{{- define "tocsin.name" -}}
{{- $prefix := ternary .root.Values.namePrefix (print .root.Release.Name "-") (kindIs "string" .root.Values.namePrefix) -}}
{{- if not (regexMatch "^([a-z][a-z0-9-]{0,39})?$" $prefix) -}}
{{- fail (printf "%q cannot begin the name of a Service and a StatefulSet: set namePrefix to a letter and up to 39 letters, digits and hyphens" $prefix) -}}
{{- end -}}
{{ $prefix }}{{ .program }}
{{- end }}

{{- define "tocsin.port" -}}
{{ get (dict "alertmanager" 9093 "vmalert" 8880) .program }}
{{- end }}

{{- define "tocsin.externalURL" -}}
{{ (get .root.Values .program).externalURL | default (printf "http://%s.$(NAMESPACE).svc:%s" (include "tocsin.name" .) (include "tocsin.port" .)) }}
{{- end }}

{{/* A file's content, given as text or as a mapping. */}}
{{- define "tocsin.text" -}}
{{ if kindIs "string" . }}{{ . }}{{ else }}{{ toYaml . }}{{ end }}
{{- end }}

{{/* Also takes "annotations". */}}
{{- define "tocsin.podMetadata" -}}
{{- $values := get .root.Values .program -}}
{{- $annotations := merge (dict) (.annotations | default dict) $values.podAnnotations -}}
{{- if eq .root.Values.monitoring.scrape "annotations" -}}
{{- $annotations = merge $annotations (dict "prometheus.io/scrape" "true" "prometheus.io/port" (include "tocsin.port" .)) -}}
{{- end -}}
labels:
  {{- merge (dict "app" (include "tocsin.name" .)) $values.podLabels | toYaml | nindent 2 }}
{{- with $annotations }}
annotations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/* A stop waits for requests that are under way and writes the state, hence the grace period. */}}
{{- define "tocsin.defaultPodSpec" -}}
{{- $name := include "tocsin.name" . -}}
serviceAccountName: {{ $name }}
terminationGracePeriodSeconds: 60
securityContext: {{ toJson (get .root.Values .program).podSecurityContext }}
{{- with .root.Values.image.pullSecrets }}
imagePullSecrets:
{{- range . }}
- {name: {{ quote . }}}
{{- end }}
{{- end }}
topologySpreadConstraints:
{{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
- {maxSkew: 1, topologyKey: {{ . }}, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {app: {{ $name }}}}}
{{- end }}
{{- end }}

{{- define "tocsin.podSpec" -}}
{{- $spec := include "tocsin.defaultPodSpec" . | fromYaml -}}
{{- range $key, $value := (get .root.Values .program).podSpec }}{{ $_ := set $spec $key $value }}{{ end -}}
{{ toYaml $spec }}
{{- end }}

{{/* Also takes "health", the path of the liveness probe. Ends inside the list `env`. */}}
{{- define "tocsin.container" -}}
{{- $values := get .root.Values .program -}}
{{- $image := .root.Values.image -}}
name: {{ .program }}
image: {{ $image.registry }}/{{ .program }}:{{ $image.tag | default .root.Chart.AppVersion }}
imagePullPolicy: {{ $image.pullPolicy }}
# Loading a large state may take minutes.
startupProbe: {httpGet: {path: {{ .health }}, port: web}, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 300}
readinessProbe: {httpGet: {path: /-/ready, port: web}, periodSeconds: 5, timeoutSeconds: 5}
livenessProbe: {httpGet: {path: {{ .health }}, port: web}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
resources:
  {{- toYaml $values.resources | nindent 2 }}
securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
env:
- {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
{{- with $values.extraEnv }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* Takes a program's `persistence`, and "name". */}}
{{- define "tocsin.volumeClaim" -}}
volumeClaimTemplates:
- metadata: {name: {{ .name }}}
  spec:
    accessModes: [ReadWriteOnce]
    resources: {requests: {storage: {{ .size }}}}
    {{- with .storageClass }}
    storageClassName: {{ quote . }}
    {{- end }}
{{- end }}

{{/* Also takes "listsPods". */}}
{{- define "tocsin.serviceAccount" -}}
{{- $name := include "tocsin.name" . -}}
apiVersion: v1
kind: ServiceAccount
metadata: {name: {{ $name }}, labels: {app: {{ $name }}}}
automountServiceAccountToken: {{ .listsPods }}
{{- if .listsPods }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: {{ $name }}, labels: {app: {{ $name }}}}
rules:
- {apiGroups: [""], resources: [pods], verbs: [list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: {{ $name }}, labels: {app: {{ $name }}}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
- {kind: ServiceAccount, name: {{ include "tocsin.podSpec" . | fromYaml | pluck "serviceAccountName" | first }}}
{{- end }}
{{- end }}

{{- define "tocsin.disruptionBudget" -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: {{ include "tocsin.name" . }}}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: {{ include "tocsin.name" . }}}}
{{- end }}
