# SPDX-License-Identifier: Apache-2.0
# Load generator and stub server of tests/bench/run. Built with the rest so that they stay sound;
# measuring is for the release preset and by hand: `tests/bench/run`.
foreach(name bare load stub)
  add_executable(bench_${name} ${name}.c)
endforeach()
target_link_libraries(bench_bare PRIVATE PkgConfig::CURL)
add_executable(bench_month month.c)
target_link_libraries(bench_month PRIVATE alertmanager_core)

# Rendering in µs by hand; as a test that executing a compiled template leaves the heap alone.
add_executable(bench_render render.c)
target_link_libraries(bench_render PRIVATE notify rules)
if(TOCSIN_SANITIZE)
  target_compile_definitions(bench_render PRIVATE BENCH_SANITIZED)
endif()
add_test(NAME bench_render_allocations COMMAND bench_render --check)
set_tests_properties(bench_render_allocations PROPERTIES LABELS templates)

tocsin_end_to_end_test(bench_limits bench ${CMAKE_CURRENT_SOURCE_DIR}/test_limits.py)

# What instructions.py counts; the tests instructions_* do that.
foreach(program alertmanager vmalert)
  add_executable(paths_${program} paths_${program}.c)
  target_link_libraries(paths_${program} PRIVATE ${program}_core sim_env)
endforeach()

# For churn.py.
add_library(fast_clock MODULE EXCLUDE_FROM_ALL fast_clock.c)
target_link_libraries(fast_clock PRIVATE ${CMAKE_DL_LIBS})
set_target_properties(fast_clock PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
