# SPDX-License-Identifier: Apache-2.0
# A whole vmalert in the simulated world.
if(TARGET vmalert_core AND TARGET sim_env)
  tocsin_simulation(vmalert SEEDS 50 LINK vmalert_core)
endif()
