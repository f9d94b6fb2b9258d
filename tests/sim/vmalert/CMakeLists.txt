# SPDX-License-Identifier: Apache-2.0
# A whole vmalert in the simulated world.
tocsin_simulation(vmalert SEEDS 12 LINK vmalert_core)
