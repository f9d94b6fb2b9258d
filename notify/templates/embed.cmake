# SPDX-License-Identifier: Apache-2.0
# Turns readable.tmpl into C: cmake -DOUT=templates.c -P notify/templates/embed.cmake
set(NAME NOTIFY_TEMPLATES)
set(TYPE_tmpl "text/plain; charset=utf-8")
include(${CMAKE_CURRENT_LIST_DIR}/../../base/text/embed_assets.cmake)
add_asset(readable.tmpl tmpl ${CMAKE_CURRENT_LIST_DIR}/readable.tmpl)
end_assets()
