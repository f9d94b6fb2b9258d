# SPDX-License-Identifier: Apache-2.0
# Turns the files of some folders into C: an array of struct asset (base/text/web/assets.h).
#
#   cmake -DFOLDERS=base/ui,alertmanager/ui -DBELOW=assets -DNAME=ALERTMANAGER_UI -DOUT=ui_assets.c
#         -P base/text/embed.cmake
#
# index.html and favicon.ico keep their names, all others stand below <BELOW>/<version>/, where the
# version is that of their contents together; @VERSION@ in index.html becomes it. Each is there
# compressed as well.
include(${CMAKE_CURRENT_LIST_DIR}/embed_assets.cmake)

string(REPLACE "," ";" folders ${FOLDERS})
set(files "")
foreach(folder ${folders})
  file(GLOB found ${folder}/*)
  list(SORT found)
  list(APPEND files ${found})
endforeach()
set(digests "")
foreach(file ${files})
  file(SHA256 ${file} digest)
  string(APPEND digests ${digest})
endforeach()
string(SHA256 version "${digests}")
string(SUBSTRING ${version} 0 12 version)

set(content ${OUT}.content)
foreach(file ${files})
  get_filename_component(name ${file} NAME)
  string(REGEX REPLACE ".*\\." "" suffix ${name})
  set(path "${BELOW}/${version}/${name}")
  file(COPY_FILE ${file} ${content})
  if(name STREQUAL "index.html" OR name STREQUAL "favicon.ico")
    set(path ${name})
  endif()
  if(name STREQUAL "index.html")
    file(READ ${file} text)
    string(REPLACE "@VERSION@" ${version} text "${text}")
    file(WRITE ${content} "${text}")
  endif()
  add_asset(${path} ${suffix} ${content} GZIP)
endforeach()
file(REMOVE ${content})
end_assets()
