# SPDX-License-Identifier: Apache-2.0
# Whole gossip clusters in the simulated world.
if(NOT TARGET gossip OR NOT TARGET sim_env)
  return()
endif()
file(GLOB tests CONFIGURE_DEPENDS test_*.c)
set(declarations "")
set(calls "")
foreach(source ${tests})
  get_filename_component(stem ${source} NAME_WE)
  string(APPEND declarations "int ${stem}(void);\n")
  string(APPEND calls "    failed += run(\"${stem}\", ${stem}, argc, argv);\n")
endforeach()
configure_file(${CMAKE_SOURCE_DIR}/tests/support/unit_main.c.in
  ${CMAKE_CURRENT_BINARY_DIR}/sim_gossip_main.c @ONLY)
add_executable(sim_gossip lab.c ${tests} ${CMAKE_CURRENT_BINARY_DIR}/sim_gossip_main.c)
target_link_libraries(sim_gossip PRIVATE gossip sim_env test_support PkgConfig::CMOCKA)
add_test(NAME sim_gossip COMMAND sim_gossip
  WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
set_tests_properties(sim_gossip PROPERTIES LABELS "sim;gossip")
