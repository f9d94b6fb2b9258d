# SPDX-License-Identifier: Apache-2.0
# What docker/, base/static/release.sh and the packages deploy. The chart and the production files are
# checked always. The other tests are nightly, use release builds, and are skipped where they cannot run.
tocsin_end_to_end_test(e2e_chart deploy ${CMAKE_CURRENT_SOURCE_DIR}/test_chart.py)
tocsin_end_to_end_test(e2e_production deploy ${CMAKE_CURRENT_SOURCE_DIR}/test_production.py)

function(tocsin_deploy_test name)
  add_test(NAME ${name} COMMAND ${PYTHON3} -B ${CMAKE_SOURCE_DIR}/tests/e2e/run_test.py ${ARGN}
    CONFIGURATIONS nightly WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(${name} PROPERTIES LABELS deploy RUN_SERIAL ON
    ENVIRONMENT "PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/e2e")
endfunction()

tocsin_deploy_test(e2e_statefulset_ipv4 test_statefulset.py -k ipv4)
tocsin_deploy_test(e2e_statefulset_ipv6 test_statefulset.py -k ipv6)
tocsin_deploy_test(e2e_statefulset_manual test_statefulset.py -k manual)
tocsin_deploy_test(e2e_statefulset_gitops test_statefulset.py -k gitops)
tocsin_deploy_test(e2e_chart_roles test_chart_roles.py)
tocsin_deploy_test(e2e_production_cluster test_production_cluster.py)
tocsin_deploy_test(e2e_operators test_operators.py -k Guide -k Stack)
tocsin_deploy_test(e2e_operators_sites test_operators.py -k Sites)
tocsin_deploy_test(e2e_last_release test_last_release.py)
tocsin_deploy_test(e2e_images test_images.py)
tocsin_deploy_test(e2e_static test_static.py)
tocsin_deploy_test(e2e_release_files test_release.py -k Files)
tocsin_deploy_test(e2e_release_published test_release.py -k Published)
tocsin_deploy_test(e2e_systemd test_systemd.py)
tocsin_deploy_test(e2e_oauth2_proxy test_oauth2_proxy.py)
