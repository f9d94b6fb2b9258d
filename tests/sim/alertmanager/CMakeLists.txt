# SPDX-License-Identifier: Apache-2.0
# Whole alertmanagers in the simulated world; main.c knows how many seeds.
tocsin_simulation(alertmanager LINK alertmanager_core sim_env)
if(TEST sim_alertmanager)
  # By far the longest simulation: it begins before the tests that wait.
  set_tests_properties(sim_alertmanager PROPERTIES COST 1 TIMEOUT 3600)
endif()
