# SPDX-License-Identifier: Apache-2.0
# docker/render.sh makes the manifests in docker/kubernetes from docker/chart with these values.
namePrefix: ""
alertmanager: {configSecret: alertmanager}
vmalert:
  datasourceURL: http://victoria-metrics:8428
  ruleConfigMaps: [vmalert-rules, tocsin-alerts]
monitoring: {alerts: false} # ../monitoring brings them
networkPolicy: {enabled: true}
