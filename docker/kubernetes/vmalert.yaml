# SPDX-License-Identifier: Apache-2.0
# Both evaluate everything and tell every alertmanager; the datasource keeps one sample of each pair
# (-dedup.minScrapeInterval of VictoriaMetrics), the alertmanagers tell people once.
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
  # Long enough for the first evaluation of a new pod, before an old one goes.
  minReadySeconds: 60
  selector: {matchLabels: {app: vmalert}}
  template:
    metadata: {labels: {app: vmalert}}
    spec:
      # At its end it sends what waits for notifiers and for remote write.
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65534
        runAsGroup: 65534
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
      - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: &pods {matchLabels: {app: vmalert}}}
      - {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: ScheduleAnyway, labelSelector: *pods}
      containers:
      - name: vmalert
        image: tocsin/vmalert
        env:
        - {name: DATASOURCE, value: "http://victoria-metrics:8428"}
        args:
        - -rule=/rules/*.yml
        - -rule.skipInvalidFiles
        - -configCheckInterval=30s
        # A restarted container gets its alerts from here, a new pod by remote read.
        - -storageDataPath=/vmalert-data
        - -datasource.url=$(DATASOURCE)
        - -remoteRead.url=$(DATASOURCE)
        - -remoteWrite.url=$(DATASOURCE)
        # Every pod by its own name: a Service in between would tell one of them only.
        - -notifier.url=http://alertmanager-0.alertmanager:9093
        - -notifier.url=http://alertmanager-1.alertmanager:9093
        - -notifier.url=http://alertmanager-2.alertmanager:9093
        # Where people find the pages; the same for both, or alerts would change with each sender.
        - -external.url=http://vmalert.monitoring.svc:8880
        ports:
        - {name: web, containerPort: 8880}
        readinessProbe: {httpGet: {path: /health, port: web}, periodSeconds: 5, timeoutSeconds: 5}
        livenessProbe: {httpGet: {path: /health, port: web}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
        resources:
          requests: {cpu: 50m, memory: 64Mi}
          limits: {memory: 500Mi}
        securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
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
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: vmalert}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: vmalert}}
