# SPDX-License-Identifier: Apache-2.0
# The order in which loops and workers hand over posted alerts.
tocsin_simulation(batches SEEDS 40 LINK alertmanager_core)
