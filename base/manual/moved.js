// SPDX-License-Identifier: Apache-2.0
// Leads from a former path of the manual to the present one. The first link is the page's own; see moved.cmake.
const links = [...document.querySelectorAll("a")];
const section = links.find((link) => link.dataset.anchor === location.hash.slice(1));
location.replace(section?.href ?? new URL(location.hash, links[0].href));
