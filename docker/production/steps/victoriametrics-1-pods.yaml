# SPDX-License-Identifier: Apache-2.0
# Step 1 of 3 for a running VMAlertmanager. docs/guides/production.md has the commands, under "A running installation".
# The pods get Tocsin and the receivers' files, while they still have your configuration.
spec:
  image: {repository: registry.example.org/tocsin/alertmanager, tag: TAG}
  replicaCount: 3
  minReadySeconds: 30
  secrets: [gossip, receivers] # This replaces your list, so add the Secrets that your configuration reads today.
