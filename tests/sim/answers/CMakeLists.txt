# SPDX-License-Identifier: Apache-2.0
# A person who acknowledges the pages of flapping alerts, without faults.
tocsin_simulation(answers SEEDS 60 LINK alertmanager_core)
