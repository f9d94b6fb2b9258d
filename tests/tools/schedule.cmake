# SPDX-License-Identifier: Apache-2.0
# Decides which tests run at the same time, for the tests of all directories.
#
# End-to-end tests mostly wait for timers and need only the four programs, so they start first and
# take one of the `waiting` slots each. Every other test takes one of the `cpus` slots, and under
# ./check it starts after the test `build_dev` has built it. Exit code 77 means skipped.
include(ProcessorCount)
ProcessorCount(cpus)
if(cpus LESS 2)
  set(cpus 2)
endif()
file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/test_slots.json CONTENT [[
{"version": {"major": 1, "minor": 0},
 "local": [{"cpus": [{"id": "0", "slots": @cpus@}], "waiting": [{"id": "0", "slots": 10}]}]}
]])

function(tests_below directory ret_tests)
  get_directory_property(tests DIRECTORY ${directory} TESTS)
  get_directory_property(children DIRECTORY ${directory} SUBDIRECTORIES)
  foreach(child ${children})
    tests_below(${child} more)
    list(APPEND tests ${more})
  endforeach()
  set(${ret_tests} ${tests} PARENT_SCOPE)
endfunction()

tests_below(${CMAKE_SOURCE_DIR}/tests tests)
set(script "")
foreach(test ${tests})
  if(test MATCHES "^(e2e|interop|trial)_")
    set(needs "RESOURCE_GROUPS waiting:1")
  else()
    set(needs "RESOURCE_GROUPS cpus:1 FIXTURES_REQUIRED dev")
  endif()
  string(APPEND script "set_tests_properties(${test} PROPERTIES SKIP_RETURN_CODE 77 ${needs})\n")
endforeach()

# These run in ./check --extended, which keeps ./check under 15 minutes on two slow CPUs. A browser
# costs much CPU time, so of its tests only e2e_ui and e2e_vmalert_ui stay in ./check.
string(APPEND script [[
set_tests_properties(
  reference_secret_mistakes e2e_chart e2e_production trial_seed_3283 trial_seed_7227 trial_quiet_day_short
  e2e_responsive e2e_shards e2e_tls_offer
  e2e_example_site e2e_graphs e2e_manual e2e_messages e2e_ui_ack_link e2e_ui_large e2e_ui_live e2e_ui_on_call e2e_ui_walks
  interop_above_limit interop_hovering interop_life_tls_one_packaged interop_life_tls_two_packaged
  interop_migration_alertmanagers_back interop_migration_there_and_back interop_migration_vmalerts_back
  interop_template_diff sim_month
  PROPERTIES LABELS slow)
]])

# It needs most of a CPU, and skips its comparison on a saturated machine.
string(APPEND script "set_tests_properties(trial_quiet_day_short PROPERTIES RUN_SERIAL ON)\n")

# These must act before a timer of the product runs out, so they run there too, and alone. In the
# interop tests, the first peer must notify within the peer timeout, or upstream's peer notifies too.
# The migrations also limit the time to a page.
set(margin_tests ${tests})
list(FILTER margin_tests INCLUDE REGEX "_margin$|^interop_(bursts|migration_.*_to_tocsin|newcomer|notified_once|takeover)$")
list(JOIN margin_tests " " margin_tests)
string(APPEND script "set_tests_properties(${margin_tests} PROPERTIES LABELS slow RUN_SERIAL ON)\n")

# Their nightly forms load every CPU, and fail if an evaluation, a gossip probe or a view is late.
string(APPEND script [[
if("$ENV{TOCSIN_NIGHTLY}" STREQUAL 1)
  set_tests_properties(e2e_shards e2e_responsive e2e_ui_large PROPERTIES RUN_SERIAL ON)
endif()
]])

# ctest reads the script at each run, so it sees TOCSIN_NIGHTLY without a new configuration.
file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/schedule.cmake "${script}")
set_directory_properties(PROPERTIES TEST_INCLUDE_FILES ${CMAKE_CURRENT_BINARY_DIR}/schedule.cmake)
