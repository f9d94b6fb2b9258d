# SPDX-License-Identifier: Apache-2.0
# Makes the sidebar from docs/README.md. A second-level heading is a part, and a table row is a topic: its first cell
# has the name, and its second cell the links to pages. manual.c expands the placeholders for each request.

# Writes page.html with its sidebar to the file `to`. `index` is the HTML of docs/README.md.
function(write_frame index to)
  string(REPLACE "@" "&#64;" index "${index}")
  set(sidebar "")
  while(index MATCHES "<h2>([^\n]*)</h2>|<tr>\n<td>([^\n]*)</td>\n<td>([^\n]*)</td>")
    string(FIND "${index}" "${CMAKE_MATCH_0}" at)
    math(EXPR at "${at} + 1")
    string(SUBSTRING "${index}" ${at} -1 index)
    if(CMAKE_MATCH_COUNT EQUAL 1)
      string(APPEND sidebar "<h2>${CMAKE_MATCH_1}</h2>\n")
    else()
      string(APPEND sidebar "<details@OPEN@><summary>${CMAKE_MATCH_2}</summary>\n")
      string(REGEX REPLACE "<a href=\"([^\":]*)\"" "<a @\\1@" links "${CMAKE_MATCH_3}")
      string(REGEX REPLACE "</a>[^<]*" "</a>\n" links "${links}")
      string(APPEND sidebar "${links}</details>\n")
    endif()
  endwhile()
  if(NOT sidebar MATCHES "<a ")
    message(FATAL_ERROR "docs/README.md has no table of topics and their pages, which the sidebar is made from")
  endif()
  file(READ ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/page.html frame)
  string(REPLACE "@SIDEBAR@\n" "${sidebar}" frame "${frame}")
  file(WRITE ${to} "${frame}")
endfunction()
