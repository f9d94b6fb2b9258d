# SPDX-License-Identifier: Apache-2.0
# It replaces the package's sample of this name, which has a Watchdog too.
groups: [{name: heartbeat, rules: [{alert: Watchdog, expr: vector(1)}]}]
