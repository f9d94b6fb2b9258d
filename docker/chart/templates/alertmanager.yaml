{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{/* An empty mapping counts as a file, so that removing the last entry replaces no pod. */}}
{{- define "tocsin.overlay" -}}
{{- $overlay := .root.Values.alertmanager.overlay -}}
{{ if not (kindIs "invalid" $overlay) }}{{ include "tocsin.text" $overlay }}{{ end }}
{{- end }}

{{- define "tocsin.access" -}}
{{ with .root.Values.alertmanager.access }}{{ include "tocsin.text" . }}{{ end }}
{{- end }}

{{/* Fails for an access file that the server's flags do not allow, which the Job's amtool cannot see. */}}
{{- define "tocsin.checkAccessFlags" -}}
{{- if include "tocsin.extraArg" (merge (dict "flag" `web\.access-file`) .) -}}
{{- fail "set either alertmanager.access or --web.access-file in extraArgs" -}}
{{- end -}}
{{- $protectsGossip := include "tocsin.extraArg" (merge (dict "flag" `cluster\.(tls-config|encryption-key-file)`) .) -}}
{{- if not (or .root.Values.alertmanager.gossipKeySecret $protectsGossip) -}}
{{- fail "alertmanager.access needs alertmanager.gossipKeySecret, because any host that joins the cluster can silence alerts" -}}
{{- end -}}
{{- $hasUserHeader := include "tocsin.extraArg" (merge (dict "flag" `web\.user-header`) .) -}}
{{- if and (include "tocsin.access" . | fromYaml).proxy (not $hasUserHeader) -}}
{{- fail "the proxy in alertmanager.access needs --web.user-header in alertmanager.extraArgs" -}}
{{- end -}}
{{- end }}

{{/* The Job compares the logins with the web configuration, unless that is on a volume which the Job lacks. */}}
{{- define "tocsin.checkAccess" -}}
{{- $web := include "tocsin.extraArg" (merge (dict "flag" `web\.config\.file`) .) -}}
web={{ squote $web }}; [ -s "$web" ] || web=; /bin/amtool check-access --web.config.file="$web" /etc/alertmanager/.access
{{- end }}

{{/* The flag as extraArgs has it. That takes precedence over strictFiles, because the server rejects a repeated flag. */}}
{{- define "tocsin.ownStrictFlag" -}}
{{ join " " .root.Values.alertmanager.extraArgs | regexFind `--(no-)?config\.strict-files\S*` }}
{{- end }}

{{- define "tocsin.alertmanagerArgs" -}}
{{- $name := include "tocsin.name" . -}}
{{- $values := .root.Values.alertmanager -}}
- --config.file=/etc/alertmanager/alertmanager.yml
{{- if include "tocsin.overlay" . }}
- --config.overlay-file=/etc/overlay/overlay.yml
{{- end }}
{{- if not (or $values.strictFiles (include "tocsin.ownStrictFlag" .)) }}
- --no-config.strict-files
{{- end }}
- --storage.path=/alertmanager
- {{ printf "--web.external-url=%s" (include "tocsin.externalURL" .) | quote }}
- --web.route-prefix=/
{{- if include "tocsin.access" . }}
- --web.access-file=/etc/access/access.yml
{{- end }}
{{- if and $values.openProbes (not (include "tocsin.extraArg" (merge (dict "flag" `web\.open-probes`) .))) }}
- --web.open-probes
{{- end }}
- --cluster.listen-address=[$(POD_IP)]:9094
- --cluster.peer={{ $name }}:9094
{{- if eq .root.Values.discovery "labels" }}
# DNS lags by up to 30 s, in which peers that start together would each notify.
- --cluster.peer=k8s+app={{ $name }}
{{- end }}
# Pod addresses are reused: the label keeps another cluster's peers out.
- --cluster.label=$(NAMESPACE)/{{ $name }}
{{- if $values.gossipKeySecret }}
- --cluster.encryption-key-file=/etc/gossip/keys
{{- end }}
{{- with $values.extraArgs }}
{{- toYaml . | nindent 0 }}
{{- end }}
{{- end }}

{{- define "tocsin.checkConfig" -}}
{{- $args := .root.Values.alertmanager.extraArgs -}}
{{- $features := list -}}
{{- range list "classic-mode" "utf8-strict-mode" }}{{ if contains . (join " " $args) }}{{ $features = append $features . }}{{ end }}{{ end -}}
{{- $isStrict := .root.Values.alertmanager.strictFiles -}}
{{- with include "tocsin.ownStrictFlag" . }}{{ $isStrict = not (regexMatch `^--no-|=[fF0]` .) }}{{ end -}}
{{- /* A shadow uses no receiver's files. */ -}}
{{- if include "tocsin.extraArg" (merge (dict "flag" `shadow\.of`) .) }}{{ $isStrict = false }}{{ end -}}
check_config /bin/amtool check-config --enable-feature={{ join "," $features }}{{ if has "--config.expand-env" $args }} --config.expand-env{{ end }}
{{- if $isStrict }} --config.strict-files{{ end }} /etc/alertmanager/alertmanager.yml
{{- end }}

{{/* The init container that fills the server's /etc/alertmanager. ..data has the Secret's files without the volumes mounted among them. */}}
{{- define "tocsin.chooseConfig" -}}
{{- $values := .root.Values.alertmanager -}}
name: choose-config
{{ include "tocsin.image" . }}
resources: {{ toJson $values.resources }}
command: [/bin/sh, -c, {{ print (.root.Files.Get "files/check-config.sh") (.root.Files.Get "files/choose-config.sh") | quote }}, choose-config]
args: {{ include "tocsin.checkConfig" . | print "/etc/alertmanager/..data /alertmanager/last-valid-config /chosen-config " | splitList " " | toJson }}
env:
- {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
{{- with $values.extraEnv }}{{ toYaml . | nindent 0 }}{{ end }}
- {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
- {name: TOCSIN_POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
volumeMounts:
- {name: state, mountPath: /alertmanager}
- {name: config, mountPath: /etc/alertmanager, readOnly: true}
- {name: chosen-config, mountPath: /chosen-config}
{{- with $values.extraVolumeMounts }}{{ toYaml . | nindent 0 }}{{ end }}
{{- end }}

{{- $self := dict "root" $ "program" "alertmanager" -}}
{{- if include "tocsin.isEnabled" $self -}}
{{- $name := include "tocsin.name" $self -}}
{{- $values := .Values.alertmanager -}}
{{- $annotations := dict -}}
{{- if eq (empty $values.config) (empty $values.configSecret) -}}
{{- fail "set either alertmanager.config or alertmanager.configSecret" -}}
{{- end -}}
{{- if and $values.configSecret $values.files -}}
{{- fail "alertmanager.files needs alertmanager.config; put them into your configSecret" -}}
{{- end -}}
{{- $overlay := include "tocsin.overlay" $self | b64enc -}}
{{- if and $overlay (include "tocsin.extraArg" (merge (dict "flag" `config\.overlay-file`) $self)) -}}
{{- fail "set either alertmanager.overlay or --config.overlay-file in extraArgs" -}}
{{- end -}}
{{- $access := include "tocsin.access" $self | b64enc -}}
{{- if $access }}{{ include "tocsin.checkAccessFlags" $self }}{{ end -}}
{{- $chooser := dict -}}
{{- if and $values.config $values.check.enabled }}{{ $chooser = include "tocsin.chooseConfig" $self | fromYaml }}{{ end -}}
{{- $data := dict -}}
{{- if $values.config }}
{{- $files := merge (dict "alertmanager.yml" (include "tocsin.text" $values.config)) $values.files -}}
{{- range $file, $text := $files }}{{ $_ := set $data $file (b64enc $text) }}{{ end -}}
{{- /* For choose-config.sh. It is outside the checksum, so that scaling replaces no pod. A single pod is never named. */ -}}
{{- if $chooser }}{{ $_ := set $data ".first-pod" (printf "%s-%d" $name (sub $values.replicas 1 | max 1) | b64enc) }}{{ end -}}
{{- $_ := set $annotations "checksum/config" (print (toJson $files) (get $values.podAnnotations "checksum/config") | sha256sum) -}}
apiVersion: v1
kind: Secret
{{ include "tocsin.metadata" $self }}
data:
  {{- toYaml $data | nindent 2 }}
---
{{- end }}
{{- if $overlay }}
apiVersion: v1
kind: Secret
{{ include "tocsin.metadata" (merge (dict "suffix" "-overlay") $self) }}
data: {overlay.yml: {{ quote $overlay }}}
---
{{- end }}
{{- if $access }}
apiVersion: v1
kind: Secret
{{ include "tocsin.metadata" (merge (dict "suffix" "-access") $self) }}
data: {access.yml: {{ quote $access }}}
---
{{- end }}
{{ include "tocsin.serviceAccount" (merge (dict "listsPods" (eq .Values.discovery "labels")) $self) }}
---
# The peers find each other by this name, also before they are ready, so all can start at once.
apiVersion: v1
kind: Service
{{ include "tocsin.metadata" $self }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: {{ $name }}}
  ports:
  - {name: web, port: 9093, targetPort: web}
  - {name: gossip-tcp, port: 9094, targetPort: gossip-tcp}
  - {name: gossip-udp, port: 9094, targetPort: gossip-udp, protocol: UDP}
---
{{ include "tocsin.web" (merge (dict "suffix" "-web") $self) }}
---
{{- include "tocsin.warnings" $self }}
apiVersion: apps/v1
kind: StatefulSet
{{ include "tocsin.metadata" $self }}
spec:
  serviceName: {{ $name }}
  replicas: {{ $values.replicas }}
  podManagementPolicy: Parallel
  # Readiness does not wait for the peers, so a rollout gives each pod this time to join them.
  minReadySeconds: {{ $values.minReadySeconds }}
  selector: {matchLabels: {app: {{ $name }}}}
  template:
    metadata:
      {{- include "tocsin.podMetadata" (merge (dict "annotations" $annotations) $self) | nindent 6 }}
    spec:
      {{- include "tocsin.podSpec" (merge (dict "lastInitContainer" $chooser) $self) | nindent 6 }}
      containers:
      - {{ include "tocsin.container" (merge (dict "health" "/-/healthy") $self) | indent 8 | trim }}
        - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
        {{- if and $values.configSecret (not (include "tocsin.extraArg" (merge (dict "flag" `config\.auto-reload-interval`) $self))) }}
        # The server watches the Secret, unless its image is too old to have the flag.
        command:
        - /bin/sh
        - -c
        - |
          watch=--config.auto-reload-interval=10s
          "$0" $watch "$@" --version >/dev/null 2>&1 || watch=
          exec "$0" $watch "$@"
        - /bin/alertmanager
        {{- end }}
        args:
        {{- include "tocsin.alertmanagerArgs" $self | nindent 8 }}
        ports:
        - {name: web, containerPort: 9093}
        - {name: gossip-tcp, containerPort: 9094}
        - {name: gossip-udp, containerPort: 9094, protocol: UDP}
        volumeMounts:
        - {name: state, mountPath: /alertmanager}
        {{- if $chooser }}
        # Writable, so that other volumes can be mounted below it.
        - {name: chosen-config, mountPath: /etc/alertmanager}
        {{- else }}
        - {name: config, mountPath: /etc/alertmanager, readOnly: true}
        {{- end }}
        {{- if $overlay }}
        - {name: overlay-file, mountPath: /etc/overlay, readOnly: true}
        {{- end }}
        {{- if $access }}
        - {name: access-file, mountPath: /etc/access, readOnly: true}
        {{- end }}
        {{- if $values.gossipKeySecret }}
        - {name: gossip-keys, mountPath: /etc/gossip, readOnly: true}
        {{- end }}
        {{- with $values.extraVolumeMounts }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with include "tocsin.extraContainers" $self }}{{ nindent 6 . }}{{ end }}
      volumes:
      - {name: config, secret: {secretName: {{ $values.configSecret | default $name }}}}
      {{- if $chooser }}
      - {name: chosen-config, emptyDir: {medium: Memory}}
      {{- end }}
      {{- if $overlay }}
      - {name: overlay-file, secret: {secretName: {{ $name }}-overlay}}
      {{- end }}
      {{- if $access }}
      - {name: access-file, secret: {secretName: {{ $name }}-access}}
      {{- end }}
      {{- with $values.gossipKeySecret }}
      - {name: gossip-keys, secret: {secretName: {{ . }}}}
      {{- end }}
      {{- if not $values.persistence.enabled }}
      - {name: state, emptyDir: {}}
      {{- end }}
      {{- with include "tocsin.extraVolumes" $self }}{{ nindent 6 . }}{{ end }}
  {{- if $values.persistence.enabled }}
  {{- include "tocsin.volumeClaim" (merge (dict "name" "state") $values.persistence) | nindent 2 }}
  {{- end }}
---
{{ include "tocsin.disruptionBudget" $self }}
{{- /* With --version, the server only parses its flags. */ -}}
{{- $script := `/bin/alertmanager "$@" --version >/dev/null` -}}
{{- if $data }}
{{- $mounts := list "/var/run/secrets" "/run/secrets" }}
{{- range $values.extraVolumeMounts }}{{ $mounts = append $mounts .mountPath }}{{ end }}
{{- $script = printf "%spod_mounts=%q; %s; %s" (.Files.Get "files/check-config.sh") (join " " $mounts) $script (include "tocsin.checkConfig" $self) }}
{{- end }}
{{- if and $data $overlay }}
{{- $_ := set $data ".overlay" $overlay }}{{ $script = print $script " --config.overlay-file=/etc/alertmanager/.overlay" }}
{{- end }}
{{- if $access }}
{{- $_ := set $data ".access" $access }}{{ $script = printf "%s; %s" $script (include "tocsin.checkAccess" $self) }}
{{- end }}
{{- $container := set (include "tocsin.alertmanagerArgs" $self | printf "args:\n%s" | fromYaml) "command" (list "/bin/sh" "-ec" $script "check") }}
{{ include "tocsin.check" (merge (dict "data" $data "mountPath" "/etc/alertmanager" "container" $container) $self) }}
{{- end }}
