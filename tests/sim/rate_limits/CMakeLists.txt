# SPDX-License-Identifier: Apache-2.0
# A storm of groups, three peers, and a service with a rate limit.
tocsin_simulation(rate_limits LINK alertmanager_core)

# The whole program runs in ./check --extended. No other test of ./check limits a templated destination.
add_test(NAME sim_rate_limits_templates COMMAND sim_rate_limits each_rendered_url_has_its_own_limit)
set_tests_properties(sim_rate_limits_templates PROPERTIES LABELS "sim;rate_limits"
  FAIL_REGULAR_EXPRESSION " 0 test.s. run")
