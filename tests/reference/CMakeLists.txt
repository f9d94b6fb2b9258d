# SPDX-License-Identifier: Apache-2.0
# The generator of docs/reference, and the tests that compare the reference with the programs.
add_executable(reference_keys keys.c)
target_link_libraries(reference_keys PRIVATE amtool_core vmalert_tool_core)
add_executable(reference_parse_notifiers parse_notifiers.c)
target_link_libraries(reference_parse_notifiers PRIVATE vmalert_core)

# /metrics omits a family until it has a series. These copies of the two servers list all
# registered families when they exit.
foreach(program alertmanager vmalert)
  add_executable(reference_${program} ${CMAKE_SOURCE_DIR}/${program}/main.c families.c
    $<TARGET_OBJECTS:program_commit>)
  target_link_libraries(reference_${program} PRIVATE ${program}_core base_io)
  target_link_options(reference_${program} PRIVATE LINKER:--wrap=metrics_free)
endforeach()

add_custom_target(reference
  COMMAND ${CMAKE_COMMAND} -E env TOCSIN_BIN=${CMAKE_BINARY_DIR}/bin PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/e2e
          ${PYTHON3} -B ${CMAKE_CURRENT_SOURCE_DIR}/generate.py
  VERBATIM)
add_dependencies(reference programs reference_keys reference_alertmanager reference_vmalert)

tocsin_end_to_end(reference)
