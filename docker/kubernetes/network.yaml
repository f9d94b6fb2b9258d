# SPDX-License-Identifier: Apache-2.0
# Made by docker/render.sh from docker/chart. Change a copy, or patch it with kustomize.
# Outgoing connections are not limited: receivers and datasources can be anywhere.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: alertmanager
  labels:
    app: alertmanager
    app.kubernetes.io/instance: tocsin
    app.kubernetes.io/name: alertmanager
    app.kubernetes.io/part-of: tocsin
    app.kubernetes.io/version: 0.7.0
spec:
  podSelector: {matchLabels: {app: alertmanager}}
  policyTypes: [Ingress]
  ingress:
  - from: [{podSelector: {matchLabels: {app: alertmanager}}}]
    ports: [{port: gossip-tcp}, {port: gossip-udp, protocol: UDP}]
  - from:
    - podSelector: {}
    ports: [{port: web}]
---
# Outgoing connections are not limited: receivers and datasources can be anywhere.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: vmalert
  labels:
    app: vmalert
    app.kubernetes.io/instance: tocsin
    app.kubernetes.io/name: vmalert
    app.kubernetes.io/part-of: tocsin
    app.kubernetes.io/version: 0.7.0
spec:
  podSelector: {matchLabels: {app: vmalert}}
  policyTypes: [Ingress]
  ingress:
  - from:
    - podSelector: {}
    ports: [{port: web}]
