# SPDX-License-Identifier: Apache-2.0
# A storm of groups, three peers, and a service with a rate limit.
tocsin_simulation(rate_limits LINK alertmanager_core)
