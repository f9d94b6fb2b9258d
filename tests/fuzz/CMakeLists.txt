# SPDX-License-Identifier: Apache-2.0
# Each fuzz_x.c defines LLVMFuzzerTestOneInput and becomes one program; the target `fuzzers` builds
# them all. A folder corpus/x holds its seeds and regressions, x.dict its words. As a test each runs
# over its corpus and then tries new inputs for a few seconds (TOCSIN_NIGHTLY=1: a minute).
if(NOT TOCSIN_FUZZ)
  return()
endif()

set(libraries "")
foreach(library test_support alertmanager_core vmalert_core gossip rules notify base_model)
  if(TARGET ${library})
    list(APPEND libraries ${library})
  endif()
endforeach()

add_custom_target(fuzzers)
file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/fuzz_*.c)
foreach(source ${sources})
  get_filename_component(name ${source} NAME_WE)
  add_executable(${name} ${source})
  target_compile_options(${name} PRIVATE -fsanitize=fuzzer -Wno-missing-prototypes)
  target_link_options(${name} PRIVATE -fsanitize=fuzzer)
  target_link_libraries(${name} PRIVATE ${libraries})
  add_dependencies(fuzzers ${name})
  add_test(NAME ${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run.sh ${CMAKE_BINARY_DIR}/bin ${name})
  set_tests_properties(${name} PROPERTIES LABELS fuzz TIMEOUT 240)
endforeach()
