# SPDX-License-Identifier: Apache-2.0
# Keeps links into the manual of an earlier release working: each former path in moved.txt gets a page that leads on.
#
# A redirect could not do that, because a browser does not send the anchor, and a page's sections may have gone apart.
function(write_moved_pages scratch)
  file(STRINGS ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/moved.txt lines REGEX "^[a-z]")
  foreach(line ${lines})
    string(REGEX MATCH "^([^# ]+)#?([^ ]*) (.+)" line "${line}")
    list(APPEND former_paths ${CMAKE_MATCH_1})
    string(APPEND links_${CMAKE_MATCH_1} "<p><a data-anchor=\"${CMAKE_MATCH_2}\" href=\"@root@${CMAKE_MATCH_3}\">${CMAKE_MATCH_3}</a></p>\n")
  endforeach()
  list(REMOVE_DUPLICATES former_paths)
  foreach(path ${former_paths})
    string(REGEX REPLACE "[^/]+/" "../" root "${path}")
    string(REGEX REPLACE "[^/]+$" "" root "${root}")
    string(CONFIGURE "${links_${path}}" links @ONLY)
    configure_file(${CMAKE_CURRENT_FUNCTION_LIST_DIR}/moved.html ${scratch}/${path} @ONLY)
  endforeach()
  set(former_paths ${former_paths} PARENT_SCOPE)
endfunction()

write_moved_pages(${OUT}.moved)
foreach(path ${former_paths})
  add_asset(${path} html ${OUT}.moved/${path})
endforeach()
add_asset(moved.js js ${CMAKE_CURRENT_LIST_DIR}/moved.js)
file(REMOVE_RECURSE ${OUT}.moved)
