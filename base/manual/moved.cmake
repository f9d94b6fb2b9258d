# SPDX-License-Identifier: Apache-2.0
# Keeps links into the manual of an earlier release working: each former path in moved.txt gets a page that leads on.
#
# A redirect could not do that, because a browser does not send the anchor, and a page's sections may have gone apart.
# If the page still exists, each section that has left it gets a note, which manual.css shows only as the link's target.
file(STRINGS ${CMAKE_CURRENT_LIST_DIR}/moved.txt moved_lines REGEX "^[a-z]")

# Sets `root` to the relative path from the page to manual/.
function(find_root path)
  string(REGEX REPLACE "[^/]+/" "../" root "${path}")
  string(REGEX REPLACE "[^/]+$" "" root "${root}")
  set(root "${root}" PARENT_SCOPE)
endfunction()

# Appends the notes of the page to `html`.
function(add_moved_sections path)
  find_root(${path})
  list(FILTER moved_lines INCLUDE REGEX "^${path}#")
  foreach(line ${moved_lines})
    string(REGEX REPLACE ".*#([^ ]*) (.+)" "<aside id=\"\\1\">This section has moved to <a href=\"${root}\\2\">\\2</a>.</aside>\n" note "${line}")
    string(APPEND html "${note}")
  endforeach()
  set(html "${html}" PARENT_SCOPE)
endfunction()

# Writes the pages below the directory `scratch`, and sets `former_paths`.
function(write_moved_pages scratch)
  foreach(line ${moved_lines})
    string(REGEX MATCH "^([^# ]+)#?([^ ]*) (.+)" line "${line}")
    if(NOT EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/docs/${CMAKE_MATCH_1})
      list(APPEND former_paths ${CMAKE_MATCH_1})
      string(APPEND links_${CMAKE_MATCH_1} "<p><a data-anchor=\"${CMAKE_MATCH_2}\" href=\"@root@${CMAKE_MATCH_3}\">${CMAKE_MATCH_3}</a></p>\n")
    endif()
  endforeach()
  list(REMOVE_DUPLICATES former_paths)
  foreach(path ${former_paths})
    find_root(${path})
    string(CONFIGURE "${links_${path}}" links @ONLY)
    configure_file(${CMAKE_CURRENT_FUNCTION_LIST_DIR}/moved.html ${scratch}/${path} @ONLY)
  endforeach()
  set(former_paths ${former_paths} PARENT_SCOPE)
endfunction()
