# SPDX-License-Identifier: Apache-2.0
# Three alertmanagers and two vmalerts: kubectl apply -k docker/kubernetes
# What to change first: the images and the namespace here, DATASOURCE in vmalert.yaml, the receivers in
# config/alertmanager.yml, the rules in config/rules.yml. ../README.md says why it is as it is.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: monitoring
resources: [alertmanager.yaml, vmalert.yaml, network.yaml, ../monitoring]
images:
# Name the registry that you pushed them to. "localhost" pulls nothing from the internet.
- {name: localhost/tocsin/alertmanager, newName: localhost/tocsin/alertmanager}
- {name: localhost/tocsin/vmalert, newName: localhost/tocsin/vmalert}

# A changed configuration gets a new name, so that the pods are replaced one by one; a wrong one stops
# the first of them, and the others go on.
secretGenerator:
- name: alertmanager
  files: [config/alertmanager.yml]

# Rules are read anew where they are; wrong ones are refused, and the old ones go on.
configMapGenerator:
- name: vmalert-rules
  files: [config/rules.yml]
  options: {disableNameSuffixHash: true}
