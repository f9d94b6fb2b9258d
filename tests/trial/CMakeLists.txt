# SPDX-License-Identifier: Apache-2.0
# Random trials of Tocsin beside Debian's programs. The fixed seeds together have every sender, fault and
# receiver error, except network faults and the long Retry-After, which takes a minute.
tocsin_end_to_end(trial)

set(run ${PYTHON3} -B ${CMAKE_CURRENT_SOURCE_DIR}/run.py --bin ${CMAKE_BINARY_DIR}/bin)
foreach(seed 2480 3283 7227)
  add_test(NAME trial_seed_${seed} COMMAND ${run} ${seed})
  set_tests_properties(trial_seed_${seed} PROPERTIES LABELS trial COST 100)
endforeach()

# Under TOCSIN_NIGHTLY the first seed is another one each time.
add_test(NAME trial_many COMMAND ${run} --count 60 CONFIGURATIONS nightly)
set_tests_properties(trial_many PROPERTIES LABELS trial COST 100)

foreach(scene rate-limit dead-receiver)
  string(MAKE_C_IDENTIFIER trial_backlog_${scene} test)
  add_test(NAME ${test} COMMAND ${run} --backlog ${scene} CONFIGURATIONS nightly)
  set_tests_properties(${test} PROPERTIES LABELS trial COST 100)
endforeach()

# A quiet day takes three minutes, or 40 with production timers. Those are multiples of the evaluation interval, so
# milliseconds decide whether a flush or a post comes first. Tocsin then runs without sanitizers, as upstream does.
add_test(NAME trial_quiet_day_short COMMAND ${run} --quiet-day)
add_test(NAME trial_quiet_day_production CONFIGURATIONS nightly
  COMMAND ${run} --bin ${CMAKE_SOURCE_DIR}/build/opt/bin --quiet-day --timers production)
set_tests_properties(trial_quiet_day_production PROPERTIES FIXTURES_REQUIRED opt)
set_tests_properties(trial_quiet_day_short trial_quiet_day_production PROPERTIES LABELS trial COST 100)
