# SPDX-License-Identifier: Apache-2.0
# What the web UI and the report state, against what the receivers get.
tocsin_simulation(screens SEEDS 8 LINK alertmanager_core)

# In these seeds, a card has announced a page for the wrong time, or one that never came.
foreach(seed 127 226 900 909 1268 1688 1734)
  add_test(NAME sim_screens_seed_${seed} COMMAND sim_screens --seed ${seed})
  set_tests_properties(sim_screens_seed_${seed} PROPERTIES LABELS "sim;screens")
endforeach()
