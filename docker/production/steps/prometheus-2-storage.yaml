# SPDX-License-Identifier: Apache-2.0
# Step 2 of 3 for a running Alertmanager. docs/guides/production.md has the commands, under "A running installation".
# Pause the resource and orphan its pods first. Otherwise the operator deletes all pods at once, and their silences with them.
spec:
  paused: false
  securityContext: {fsGroup: 65534}
  storage:
    volumeClaimTemplate:
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
