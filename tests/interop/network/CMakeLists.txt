# SPDX-License-Identifier: Apache-2.0
# Upstream and our programs before the same odd servers, proxies, certificates and resolvers.
tocsin_end_to_end(interop_network)
