# SPDX-License-Identifier: Apache-2.0
# Turns docs/ into the array MANUAL, which both programs serve below manual/.
#
#   cmake -DCMARK=cmark-gfm -DOUT=manual.c -P base/manual/embed.cmake
#
# A page becomes HTML and keeps its name, so its links still hold. Without CMARK it stays text.
set(NAME MANUAL)
include(${CMAKE_CURRENT_LIST_DIR}/../text/embed_assets.cmake)

# Gives the headings of `html` the anchors that GitHub gives them.
function(add_anchors)
  set(done "")
  while(html MATCHES "<h([1-4])>([^\n]*)</h[1-4]>")
    set(heading "${CMAKE_MATCH_0}")
    set(level ${CMAKE_MATCH_1})
    string(TOLOWER "${CMAKE_MATCH_2}" anchor)
    string(REGEX REPLACE "<[^>]*>|&[a-z]+;|[^a-z0-9_ -]" "" anchor "${anchor}")
    string(REPLACE " " "-" anchor "${anchor}")
    string(FIND "${html}" "${heading}" at)
    string(SUBSTRING "${html}" 0 ${at} before)
    math(EXPR at "${at} + 4")
    string(SUBSTRING "${html}" ${at} -1 html)
    string(APPEND done "${before}<h${level} id=\"${anchor}\">")
  endwhile()
  set(html "${done}${html}" PARENT_SCOPE)
endfunction()

function(render path to)
  execute_process(COMMAND ${CMARK} --extension table docs/${path} OUTPUT_VARIABLE html COMMAND_ERROR_IS_FATAL ANY)
  string(REGEX MATCH "<h1>([^\n]*)</h1>" title "${html}")
  string(REGEX REPLACE "<[^>]*>" "" title "${title}")
  string(REGEX REPLACE "[^/]+/" "../" root "${path}")
  string(REGEX REPLACE "[^/]+$" "" root "${root}")
  add_anchors()
  configure_file(${CMAKE_CURRENT_FUNCTION_LIST_DIR}/page.html ${to} @ONLY)
endfunction()

file(GLOB_RECURSE paths RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/docs docs/*)
foreach(path ${paths})
  string(REGEX REPLACE ".*\\." "" suffix ${path})
  if(suffix STREQUAL md AND CMARK)
    render(${path} ${OUT}.html)
    add_asset(${path} html ${OUT}.html)
  elseif(DEFINED TYPE_${suffix})
    add_asset(${path} ${suffix} docs/${path})
  endif()
endforeach()
add_asset(manual.css css ${CMAKE_CURRENT_LIST_DIR}/manual.css)
include(${CMAKE_CURRENT_LIST_DIR}/moved.cmake)
end_assets()
file(REMOVE ${OUT}.html)
