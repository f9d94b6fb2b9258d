# SPDX-License-Identifier: Apache-2.0
apiVersion: v2
name: tocsin
description: Alertmanager and vmalert as a highly available pair of workloads. Needs Helm 3.10 or later.
type: application
kubeVersion: ">=1.25.0-0"
# docker/render.sh sets both from base/core/version.h.
version: 0.7.0
appVersion: 0.7.0
