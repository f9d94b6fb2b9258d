# SPDX-License-Identifier: Apache-2.0
# Our programs beside other implementations of the same protocols on loopback: gossip_peer is a bare
# cluster member to try by hand, test_*.py run whole clusters with the packaged Alertmanager.
add_executable(gossip_peer peer.c)
target_link_libraries(gossip_peer PRIVATE gossip base_io)
tocsin_end_to_end(interop APART life migration)
set_tests_properties(interop_template_diff interop_template_defaults PROPERTIES LABELS "interop;templates")
set_tests_properties(interop_alert_state interop_blind_replica
  PROPERTIES COST 100) # they wait for a minute or more, so they start early
