# SPDX-License-Identifier: Apache-2.0
# model_claims runs notify/delivery/claims.c. model_claims_design checks an abstract model of the same
# protocol and links no product code.
add_executable(model_claims claims.c)
target_link_libraries(model_claims PRIVATE notify test_support)
add_executable(model_claims_design claims_design.c)
foreach(name model_claims model_claims_design)
  add_test(NAME ${name} COMMAND ${name})
  set_tests_properties(${name} PROPERTIES LABELS "model;notify")
endforeach()
