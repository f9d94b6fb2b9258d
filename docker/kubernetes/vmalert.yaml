# SPDX-License-Identifier: Apache-2.0
# Made by docker/render.sh from docker/chart. Change a copy, or patch it with kustomize.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: vmalert}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: vmalert}}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: vmalert, labels: {app: vmalert}}
automountServiceAccountToken: true
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: vmalert, labels: {app: vmalert}}
rules:
- {apiGroups: [""], resources: [pods], verbs: [list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: vmalert, labels: {app: vmalert}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: vmalert}
subjects:
- {kind: ServiceAccount, name: vmalert}
---
apiVersion: v1
kind: Service
metadata: {name: vmalert, labels: {app: vmalert}}
spec:
  selector: {app: vmalert}
  ports:
  - {name: web, port: 8880, targetPort: web}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: vmalert, labels: {app: vmalert}}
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
      annotations:
        prometheus.io/port: "8880"
        prometheus.io/scrape: "true"
    spec:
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
        image: localhost/tocsin/vmalert:0.2.1
        imagePullPolicy: IfNotPresent
        # Loading a large state may take minutes.
        startupProbe: {httpGet: {path: /health, port: web}, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 300}
        readinessProbe: {httpGet: {path: /-/ready, port: web}, periodSeconds: 5, timeoutSeconds: 5}
        livenessProbe: {httpGet: {path: /health, port: web}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
        resources:
          limits:
            memory: 500Mi
          requests:
            cpu: 50m
            memory: 64Mi
        securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
        env:
        - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: DATASOURCE, value: "http://victoria-metrics:8428"}
        args:
        - -enableTCP6
        - -rule=/rules/*.yml
        - -rule=/rules/*.yaml
        - -rule.skipInvalidFiles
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
        - {name: data, mountPath: /vmalert-data}
      volumes:
      - {name: data, emptyDir: {}}
      - name: rules
        projected:
          sources:
          - configMap: {name: vmalert-rules}
          - configMap: {name: tocsin-alerts}
