# SPDX-License-Identifier: Apache-2.0
# Made by docker/render.sh from docker/chart. Change a copy, or patch it with kustomize.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: vmalert
  labels:
    app: vmalert
    app.kubernetes.io/instance: tocsin
    app.kubernetes.io/name: vmalert
    app.kubernetes.io/part-of: tocsin
    app.kubernetes.io/version: 0.7.0
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: vmalert}}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: vmalert
  labels:
    app: vmalert
    app.kubernetes.io/instance: tocsin
    app.kubernetes.io/name: vmalert
    app.kubernetes.io/part-of: tocsin
    app.kubernetes.io/version: 0.7.0
automountServiceAccountToken: true
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: vmalert
  labels:
    app: vmalert
    app.kubernetes.io/instance: tocsin
    app.kubernetes.io/name: vmalert
    app.kubernetes.io/part-of: tocsin
    app.kubernetes.io/version: 0.7.0
rules:
- {apiGroups: [""], resources: [pods], verbs: [list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: vmalert
  labels:
    app: vmalert
    app.kubernetes.io/instance: tocsin
    app.kubernetes.io/name: vmalert
    app.kubernetes.io/part-of: tocsin
    app.kubernetes.io/version: 0.7.0
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: vmalert}
subjects:
- {kind: ServiceAccount, name: vmalert}
---
apiVersion: v1
kind: Service
metadata:
  name: vmalert
  labels:
    app: vmalert
    app.kubernetes.io/instance: tocsin
    app.kubernetes.io/name: vmalert
    app.kubernetes.io/part-of: tocsin
    app.kubernetes.io/version: 0.7.0
spec:
  type: ClusterIP
  selector: {app: vmalert}
  ports:
  - {name: web, port: 8880, targetPort: web}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: vmalert
  labels:
    app: vmalert
    app.kubernetes.io/instance: tocsin
    app.kubernetes.io/name: vmalert
    app.kubernetes.io/part-of: tocsin
    app.kubernetes.io/version: 0.7.0
spec:
  replicas: 2
  strategy: {rollingUpdate: {maxUnavailable: 0, maxSurge: 1}}
  # Long enough for the first evaluation of a new pod, before the next old one stops.
  minReadySeconds: 60
  selector: {matchLabels: {app: vmalert}}
  template:
    metadata:
      labels:
        app: vmalert
        app.kubernetes.io/instance: tocsin
        app.kubernetes.io/name: vmalert
        app.kubernetes.io/part-of: tocsin
        app.kubernetes.io/version: 0.7.0
      annotations:
        prometheus.io/port: "8880"
        prometheus.io/scrape: "true"
    spec:
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  app: vmalert
              topologyKey: kubernetes.io/hostname
            weight: 100
      securityContext:
        fsGroup: 65534
        runAsGroup: 65534
        runAsNonRoot: true
        runAsUser: 65534
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: vmalert
      terminationGracePeriodSeconds: 60
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app: vmalert
        maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
      - labelSelector:
          matchLabels:
            app: vmalert
        maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
      containers:
      - name: vmalert
        image: localhost/tocsin/vmalert:0.7.0
        imagePullPolicy: IfNotPresent
        securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
        resources:
          limits:
            memory: 500Mi
          requests:
            cpu: 50m
            memory: 64Mi
        livenessProbe:
          failureThreshold: 6
          httpGet:
            path: /health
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
            path: /health
            port: web
            scheme: HTTP
          periodSeconds: 2
          timeoutSeconds: 2
        env:
        - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: DATASOURCE, value: "http://victoria-metrics:8428"}
        args:
        - -enableTCP6
        - -rule=/rule-files/*/*.yml
        - -rule=/rule-files/*/*.yaml
        - -rule.skipInvalidFiles
        - -strictFiles
        - -configCheckInterval=30s
        - -storageDataPath=/vmalert-data
        - -datasource.url=$(DATASOURCE)
        - -remoteRead.url=$(DATASOURCE)
        - -remoteWrite.url=$(DATASOURCE)
        - -notifier.selector=app=alertmanager
        # The same for all replicas, so that they send equal alerts.
        - "-external.url=http://vmalert.$(NAMESPACE).svc:8880"
        ports:
        - {name: web, containerPort: 8880}
        volumeMounts:
        - {name: rules, mountPath: /rules, readOnly: true}
        # In /rules, a file hides those of the same name, so the rules are read from a directory for each ConfigMap.
        - {name: rule-files-0, mountPath: /rule-files/vmalert-rules, readOnly: true}
        - {name: rule-files-1, mountPath: /rule-files/tocsin-alerts, readOnly: true}
        - {name: data, mountPath: /vmalert-data}
      volumes:
      - {name: data, emptyDir: {}}
      - name: rules
        projected:
          sources:
          - configMap: {name: "vmalert-rules"}
          - configMap: {name: "tocsin-alerts"}
      - {name: rule-files-0, configMap: {name: "vmalert-rules"}}
      - {name: rule-files-1, configMap: {name: "tocsin-alerts"}}
