# SPDX-License-Identifier: Apache-2.0
# Each fuzz_x.c defines LLVMFuzzerTestOneInput and becomes one program; the target `fuzzers` builds
# them all. A folder corpus/x holds its seeds and regressions, x.dict its words. run.sh runs them;
# tests/tools/CMakeLists.txt makes each a test of ./check.
if(NOT TOCSIN_FUZZ)
  return()
endif()

set(libraries "")
foreach(library test_support alertmanager_core vmalert_tool_core vmalert_core gossip rules notify base_model)
  if(TARGET ${library})
    list(APPEND libraries ${library})
  endif()
endforeach()

# The fuzzers spend most of their time in base/. Optimising the rest would double its build time.
foreach(library alertmanager_core vmalert_core gossip rules notify base_service base_trace)
  target_compile_options(${library} PRIVATE -O0)
endforeach()
# Seeding rand() is millions of multiplications that do not depend on the input. With libFuzzer
# tracing each comparison, one query takes seconds.
set_source_files_properties(${CMAKE_SOURCE_DIR}/rules/metricsql/eval/gorand.c TARGET_DIRECTORY rules
  PROPERTIES COMPILE_OPTIONS "-O2;-fno-sanitize=fuzzer-no-link")

add_library(cpu_limit OBJECT cpu_limit.c)
add_custom_target(fuzzers)
file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/fuzz_*.c)
foreach(source ${sources})
  get_filename_component(name ${source} NAME_WE)
  add_executable(${name} ${source} $<TARGET_OBJECTS:cpu_limit>)
  target_compile_options(${name} PRIVATE -fsanitize=fuzzer -Wno-missing-prototypes)
  target_link_options(${name} PRIVATE -fsanitize=fuzzer -Wl,--wrap=LLVMFuzzerTestOneInput)
  target_link_libraries(${name} PRIVATE ${libraries})
  add_dependencies(fuzzers ${name})
endforeach()
