# SPDX-License-Identifier: Apache-2.0
# Flapping alerts, mute intervals and three levels of escalation, without faults.
tocsin_simulation(escalations SEEDS 40 LINK alertmanager_core)
