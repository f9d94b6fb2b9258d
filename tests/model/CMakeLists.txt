# SPDX-License-Identifier: Apache-2.0
# model_claims runs notify/delivery/claims.c over combinations of timings and faults.
add_executable(model_claims claims.c)
target_link_libraries(model_claims PRIVATE notify test_support)
tocsin_optimise(model_claims)
add_test(NAME model_claims COMMAND model_claims)
set_tests_properties(model_claims PROPERTIES LABELS "model;notify")
