# SPDX-License-Identifier: Apache-2.0
# Made by docker/render.sh from docker/chart. Change a copy, or patch it with kustomize.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: alertmanager
  labels:
    app: alertmanager
    app.kubernetes.io/instance: tocsin
    app.kubernetes.io/name: alertmanager
    app.kubernetes.io/part-of: tocsin
    app.kubernetes.io/version: 0.7.0
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: alertmanager}}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: alertmanager
  labels:
    app: alertmanager
    app.kubernetes.io/instance: tocsin
    app.kubernetes.io/name: alertmanager
    app.kubernetes.io/part-of: tocsin
    app.kubernetes.io/version: 0.7.0
automountServiceAccountToken: true
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: alertmanager
  labels:
    app: alertmanager
    app.kubernetes.io/instance: tocsin
    app.kubernetes.io/name: alertmanager
    app.kubernetes.io/part-of: tocsin
    app.kubernetes.io/version: 0.7.0
rules:
- {apiGroups: [""], resources: [pods], verbs: [list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: alertmanager
  labels:
    app: alertmanager
    app.kubernetes.io/instance: tocsin
    app.kubernetes.io/name: alertmanager
    app.kubernetes.io/part-of: tocsin
    app.kubernetes.io/version: 0.7.0
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: alertmanager}
subjects:
- {kind: ServiceAccount, name: alertmanager}
---
# The peers find each other by this name, also before they are ready, so all can start at once.
apiVersion: v1
kind: Service
metadata:
  name: alertmanager
  labels:
    app: alertmanager
    app.kubernetes.io/instance: tocsin
    app.kubernetes.io/name: alertmanager
    app.kubernetes.io/part-of: tocsin
    app.kubernetes.io/version: 0.7.0
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: alertmanager}
  ports:
  - {name: web, port: 9093, targetPort: web}
  - {name: gossip-tcp, port: 9094, targetPort: gossip-tcp}
  - {name: gossip-udp, port: 9094, targetPort: gossip-udp, protocol: UDP}
---
apiVersion: v1
kind: Service
metadata:
  name: alertmanager-web
  labels:
    app: alertmanager
    app.kubernetes.io/instance: tocsin
    app.kubernetes.io/name: alertmanager
    app.kubernetes.io/part-of: tocsin
    app.kubernetes.io/version: 0.7.0
spec:
  type: ClusterIP
  selector: {app: alertmanager}
  ports:
  - {name: web, port: 9093, targetPort: web}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: alertmanager
  labels:
    app: alertmanager
    app.kubernetes.io/instance: tocsin
    app.kubernetes.io/name: alertmanager
    app.kubernetes.io/part-of: tocsin
    app.kubernetes.io/version: 0.7.0
spec:
  serviceName: alertmanager
  replicas: 3
  podManagementPolicy: Parallel
  # Readiness does not wait for the peers, so a rollout gives each pod this time to join them.
  minReadySeconds: 30
  selector: {matchLabels: {app: alertmanager}}
  template:
    metadata:
      labels:
        app: alertmanager
        app.kubernetes.io/instance: tocsin
        app.kubernetes.io/name: alertmanager
        app.kubernetes.io/part-of: tocsin
        app.kubernetes.io/version: 0.7.0
      annotations:
        prometheus.io/port: "9093"
        prometheus.io/scrape: "true"
    spec:
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  app: alertmanager
              topologyKey: kubernetes.io/hostname
            weight: 100
      securityContext:
        fsGroup: 65534
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65534
        runAsNonRoot: true
        runAsUser: 65534
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: alertmanager
      terminationGracePeriodSeconds: 60
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app: alertmanager
        maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
      - labelSelector:
          matchLabels:
            app: alertmanager
        maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
      containers:
      - name: alertmanager
        image: localhost/tocsin/alertmanager:0.7.0
        imagePullPolicy: IfNotPresent
        securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
        resources:
          limits:
            memory: 256Mi
          requests:
            cpu: 50m
            memory: 64Mi
        livenessProbe:
          failureThreshold: 6
          httpGet:
            path: /-/healthy
            port: web
            scheme: HTTP
          periodSeconds: 10
          timeoutSeconds: 5
        readinessProbe:
          httpGet:
            path: /-/ready
            port: web
            scheme: HTTP
          periodSeconds: 5
          timeoutSeconds: 5
        startupProbe:
          failureThreshold: 300
          httpGet:
            path: /-/healthy
            port: web
            scheme: HTTP
          periodSeconds: 2
          timeoutSeconds: 2
        env:
        - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
        # The server watches the Secret, unless its image is too old to have the flag.
        command:
        - /bin/sh
        - -c
        - |
          watch=--config.auto-reload-interval=10s
          "$0" $watch "$@" --version >/dev/null 2>&1 || watch=
          exec "$0" $watch "$@"
        - /bin/alertmanager
        args:
        - --config.file=/etc/alertmanager/alertmanager.yml
        - --storage.path=/alertmanager
        - "--web.external-url=http://alertmanager.$(NAMESPACE).svc:9093"
        - --web.route-prefix=/
        - --cluster.listen-address=[$(POD_IP)]:9094
        - --cluster.peer=alertmanager:9094
        # DNS lags by up to 30 s, in which peers that start together would each notify.
        - --cluster.peer=k8s+app=alertmanager
        # Pod addresses are reused: the label keeps another cluster's peers out.
        - --cluster.label=$(NAMESPACE)/alertmanager
        ports:
        - {name: web, containerPort: 9093}
        - {name: gossip-tcp, containerPort: 9094}
        - {name: gossip-udp, containerPort: 9094, protocol: UDP}
        volumeMounts:
        - {name: state, mountPath: /alertmanager}
        - {name: config, mountPath: /etc/alertmanager, readOnly: true}
      volumes:
      - {name: config, secret: {secretName: alertmanager}}
  volumeClaimTemplates:
  - metadata: {name: state}
    spec:
      accessModes: [ReadWriteOnce]
      resources: {requests: {storage: 1Gi}}
