# SPDX-License-Identifier: Apache-2.0
# Simulated Alertmanager clusters. Most seeds run in the `opt` build: tests/tools/CMakeLists.txt.
tocsin_simulation(alertmanager SEEDS 48 LINK alertmanager_core vmalert_core)
