{{/* SPDX-License-Identifier: Apache-2.0 */}}

{{/*
Helpers for one program take (dict "root" $ "program" "vmalert").

`helm upgrade --reuse-values` keeps the defaults of the installed chart, so a value that the last release lacks may be absent.
*/}}

{{/* "true" or nothing. */}}
{{- define "tocsin.isEnabled" -}}
{{- /* The templates rely on `and` stopping at its first false argument. Only an older Helm goes on to this failure. */ -}}
{{- $_ := and false (fail "this chart needs Helm 3.10 or later") -}}
{{ if and (ne (toString .root.Values.enabled) "false") (get .root.Values .program).enabled }}true{{ end }}
{{- end }}

{{/* Also takes "flag", a regular expression. Gives the last value that extraArgs has for it: "true" for a bare flag, nothing if it is absent or false. */}}
{{- define "tocsin.extraArg" -}}
{{- $value := "" -}}
{{- $wantsValue := false -}}
{{- range (get .root.Values .program).extraArgs -}}
{{- if and $wantsValue (not (hasPrefix "-" .)) }}{{ $value = . }}{{ end -}}
{{- $wantsValue = regexMatch (printf "^--?%s$" $.flag) . -}}
{{- if $wantsValue }}{{ $value = "true" }}{{ end -}}
{{- if regexMatch (printf "^--?%s=" $.flag) . }}{{ $value = regexReplaceAll "^[^=]*=" . "" }}{{ end -}}
{{- end -}}
{{ if ne $value "false" }}{{ $value }}{{ end }}
{{- end }}

{{/* Takes the root. Helm says "default" if it is given no namespace; the objects then go wherever they are applied. */}}
{{- define "tocsin.namespace" -}}
{{ if ne .Release.Namespace "default" }}{{ .Release.Namespace }}{{ end }}
{{- end }}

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

{{- define "tocsin.scheme" -}}
{{- $hasTLS := .root.Values.alertmanager.webTLS -}}
{{- if eq .program "vmalert" }}{{ $hasTLS = include "tocsin.extraArg" (merge (dict "flag" "tls") .) | hasPrefix "true" }}{{ end -}}
{{ if $hasTLS }}https{{ else }}http{{ end }}
{{- end }}

{{/* The path below which the program serves: "/prefix" or nothing. */}}
{{- define "tocsin.pathPrefix" -}}
{{ with include "tocsin.extraArg" (merge (dict "flag" `http\.pathPrefix`) .) | trimAll "/" }}/{{ . }}{{ end }}
{{- end }}

{{- define "tocsin.externalURL" -}}
{{- $values := get .root.Values .program -}}
{{- if $values.externalURL -}}
{{ $values.externalURL }}
{{- else if and $values.ingress.enabled $values.ingress.hosts (not (hasPrefix "*" (first $values.ingress.hosts))) -}}
{{ if $values.ingress.tls }}https{{ else }}http{{ end }}://{{ first $values.ingress.hosts }}
{{- regexFind `^[\w/~-]*` (default "" $values.ingress.path) | trimSuffix "/" -}}
{{- else -}}
{{ include "tocsin.scheme" . }}://{{ include "tocsin.name" . }}.$(NAMESPACE).svc:{{ include "tocsin.port" . }}
{{- end -}}
{{- end }}

{{- define "tocsin.image" -}}
{{- $image := .root.Values.image -}}
image: {{ $image.registry }}/{{ .program }}:{{ $image.tag | default .root.Chart.AppVersion }}
imagePullPolicy: {{ $image.pullPolicy }}
securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
{{- end }}

{{/* Selectors use only `app`: those of an installed workload cannot be changed. Also takes "labels", which win. */}}
{{- define "tocsin.labels" -}}
{{- $labels := dict "app" (include "tocsin.name" .) "app.kubernetes.io/name" .program "app.kubernetes.io/instance" .root.Release.Name
  "app.kubernetes.io/part-of" "tocsin" "app.kubernetes.io/version" .root.Chart.AppVersion "app.kubernetes.io/managed-by" .root.Release.Service -}}
{{- range list .root.Values.commonLabels .labels }}{{ range $key, $value := . }}{{ $_ := set $labels $key $value }}{{ end }}{{ end -}}
{{ toYaml $labels }}
{{- end }}

{{/* Also takes a "name" or a "suffix" for the usual one, "labels" and "annotations". */}}
{{- define "tocsin.metadata" -}}
metadata:
  name: {{ .name | default (include "tocsin.name" .) }}{{ .suffix }}
  {{- with include "tocsin.namespace" .root }}
  namespace: {{ quote . }}
  {{- end }}
  labels:
    {{- include "tocsin.labels" . | nindent 4 }}
  {{- with .annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}

{{/* A file's content, given as text or as a mapping. */}}
{{- define "tocsin.text" -}}
{{ if kindIs "string" . }}{{ . }}{{ else }}{{ toYaml . }}{{ end }}
{{- end }}

{{/* Also takes "annotations". */}}
{{- define "tocsin.podMetadata" -}}
{{- $values := get .root.Values .program -}}
{{- if ne (dig "app" (include "tocsin.name" .) (default dict .root.Values.commonLabels)) (include "tocsin.name" .) -}}
{{- fail "commonLabels cannot change the label app, by which the pods are selected" -}}
{{- end -}}
{{- if and $values.scrapeEndpoint (has .root.Values.monitoring.scrape (list "annotations" "none")) -}}
{{- fail (printf "%s.scrapeEndpoint needs monitoring.scrape=PodMonitor or VMPodScrape" .program) -}}
{{- end -}}
{{- $annotations := merge (dict) (.annotations | default dict) $values.podAnnotations -}}
{{- if eq .root.Values.monitoring.scrape "annotations" -}}
{{- $scrape := dict "prometheus.io/scrape" "true" "prometheus.io/port" (include "tocsin.port" .) -}}
{{- if eq (include "tocsin.scheme" .) "https" }}{{ $_ := set $scrape "prometheus.io/scheme" "https" }}{{ end -}}
{{- with include "tocsin.pathPrefix" . }}{{ $_ := set $scrape "prometheus.io/path" (print . "/metrics") }}{{ end -}}
{{- $annotations = merge $annotations $scrape -}}
{{- end -}}
labels:
  {{- include "tocsin.labels" (merge (dict "labels" (omit $values.podLabels "app")) .) | nindent 2 }}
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
{{- /* The scheduler ignores both constraints on nodes without a zone label. The anti-affinity spreads the pods there too. */}}
affinity:
  podAntiAffinity:
    preferredDuringSchedulingIgnoredDuringExecution:
    - {weight: 100, podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: {{ $name }}}}}}
{{- end }}

{{/* Without `containers` and `volumes`, to which the next two add those of podSpec. Also takes "lastInitContainer". */}}
{{- define "tocsin.podSpec" -}}
{{- $values := get .root.Values .program -}}
{{- $spec := include "tocsin.defaultPodSpec" . | fromYaml -}}
{{- range $key, $value := omit $values.podSpec "containers" "volumes" }}{{ $_ := set $spec $key $value }}{{ end -}}
{{- with $values.initContainers }}{{ $_ := set $spec "initContainers" (concat . (default list $spec.initContainers)) }}{{ end -}}
{{- with .lastInitContainer }}{{ $_ := set $spec "initContainers" (append (default list $spec.initContainers) .) }}{{ end -}}
{{ toYaml $spec }}
{{- end }}

{{- define "tocsin.extraContainers" -}}
{{- $values := get .root.Values .program -}}
{{ with concat (default list $values.extraContainers) (default list $values.podSpec.containers) }}{{ toYaml . }}{{ end }}
{{- end }}

{{- define "tocsin.extraVolumes" -}}
{{- $values := get .root.Values .program -}}
{{ with concat (default list $values.extraVolumes) (default list $values.podSpec.volumes) }}{{ toYaml . }}{{ end }}
{{- end }}

{{/*
Also takes "health", the path of the liveness probe. The kubelet has no password and no client certificate, so where the
server may ask for one, the probes only connect, unless openProbes is set. Loading a large state may take minutes, hence the startup probe.
*/}}
{{- define "tocsin.probes" -}}
{{- $needsLogin := include "tocsin.extraArg" (merge (dict "flag" `(web\.config\.file|mtls)`) .) -}}
{{- if (get .root.Values .program).openProbes }}{{ $needsLogin = false }}{{ end -}}
{{- $defaults := dict
  "startup" (dict "path" .health "periodSeconds" 2 "timeoutSeconds" 2 "failureThreshold" 300)
  "readiness" (dict "path" "/-/ready" "periodSeconds" 5 "timeoutSeconds" 5)
  "liveness" (dict "path" .health "periodSeconds" 10 "timeoutSeconds" 5 "failureThreshold" 6) -}}
{{- range $kind, $default := $defaults }}
{{- $probe := omit $default "path" -}}
{{- range $key, $value := dig "probes" $kind dict (get $.root.Values $.program) }}{{ $_ := set $probe $key $value }}{{ end -}}
{{- if and $needsLogin (not (or $probe.httpGet $probe.tcpSocket $probe.exec)) -}}
{{- $_ := set $probe "tcpSocket" (dict "port" "web") -}}
{{- else if not (or $probe.tcpSocket $probe.exec) -}}
{{- $get := dict "port" "web" "path" (print (include "tocsin.pathPrefix" $) $default.path) "scheme" (include "tocsin.scheme" $ | upper) -}}
{{- $_ := set $probe "httpGet" (merge (dict) (default dict $probe.httpGet) $get) -}}
{{- end }}
{{ $kind }}Probe:
  {{- toYaml $probe | nindent 2 }}
{{- end }}
{{- end }}

{{/* Also takes "health". Ends inside the list `env`. */}}
{{- define "tocsin.container" -}}
name: {{ .program }}
{{ include "tocsin.image" . }}
resources:
  {{- toYaml (get .root.Values .program).resources | nindent 2 }}
{{- include "tocsin.probes" . }}
env:
- {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
{{- with (get .root.Values .program).extraEnv }}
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
    storageClassName: {{ eq . "-" | ternary "" . | quote }}
    {{- end }}
{{- end }}

{{/* Also takes "listsPods". */}}
{{- define "tocsin.serviceAccount" -}}
{{- $name := include "tocsin.name" . -}}
{{- $used := (include "tocsin.podSpec" . | fromYaml).serviceAccountName -}}
{{- $annotations := dig "serviceAccount" "annotations" dict (get .root.Values .program) -}}
{{- if and $annotations (ne $used $name) -}}
{{- fail (printf "%s.serviceAccount.annotations has no effect with podSpec.serviceAccountName: annotate %s itself" .program $used) -}}
{{- end -}}
apiVersion: v1
kind: ServiceAccount
{{ include "tocsin.metadata" (merge (dict "annotations" $annotations) .) }}
automountServiceAccountToken: {{ .listsPods }}
{{- if .listsPods }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ include "tocsin.metadata" . }}
rules:
- {apiGroups: [""], resources: [pods], verbs: [list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ include "tocsin.metadata" . }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
- {kind: ServiceAccount, name: {{ $used }}}
{{- end }}
{{- end }}

{{- define "tocsin.disruptionBudget" -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "tocsin.metadata" . }}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: {{ include "tocsin.name" . }}}}
{{- end }}

{{/* The Service of the web UI and the API, and its Ingress. Also takes "suffix" for the Service's name. */}}
{{- define "tocsin.web" -}}
{{- $values := get .root.Values .program -}}
{{- $service := $values.service | default dict -}}
{{- $name := include "tocsin.name" . -}}
apiVersion: v1
kind: Service
{{ include "tocsin.metadata" (merge (pick $service "labels" "annotations") .) }}
spec:
  {{- range $key, $value := omit $service "labels" "annotations" "nodePort" }}
  {{- if $value }}{{ dict $key $value | toYaml | nindent 2 }}{{ end }}
  {{- end }}
  selector: {app: {{ $name }}}
  ports:
  - {name: web, port: {{ include "tocsin.port" . }}, targetPort: web{{ with $service.nodePort }}, nodePort: {{ . }}{{ end }}}
{{- if $values.ingress.enabled }}
{{- $ingress := $values.ingress }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
{{ include "tocsin.metadata" (merge (pick $ingress "labels" "annotations") (omit . "suffix")) }}
spec:
  {{- with $ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- with $ingress.tls }}
  tls:
  {{- toYaml . | nindent 2 }}
  {{- end }}
  rules:
  {{- range $ingress.hosts | default (list "") }}
  - host: {{ quote . }}
    http:
      paths:
      - path: {{ $ingress.path | default "/" | quote }}
        pathType: {{ $ingress.pathType | default "Prefix" }}
        backend: {service: {name: {{ $name }}{{ $.suffix }}, port: {name: web}}}
  {{- end }}
{{- end }}
{{- end }}
