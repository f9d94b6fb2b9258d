# SPDX-License-Identifier: Apache-2.0
# The states of vmalert's alerts through datasource outages, reloads and restarts.
tocsin_simulation(vmalert_states LINK vmalert_tool_core)
