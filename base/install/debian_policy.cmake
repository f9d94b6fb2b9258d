# SPDX-License-Identifier: Apache-2.0
# What Debian's policy asks of a package beyond the files of `cmake --install`. cpack runs this script
# when it has installed each component into a directory of its own, and packs those directories next.
cmake_path(SET source NORMALIZE ${CMAKE_CURRENT_LIST_DIR}/../..)

# gzip records neither the name nor the time, so that the result depends only on the content.
function(compress)
  execute_process(COMMAND gzip -9 --no-name --force ${ARGN} COMMAND_ERROR_IS_FATAL ANY)
endfunction()

file(READ ${source}/CHANGELOG.md changelog)
file(READ ${source}/NOTICE notice)
string(TIMESTAMP date "%a, %d %b %Y %H:%M:%S +0000" UTC) # SOURCE_DATE_EPOCH, if that is set

foreach(component ${CPACK_COMPONENTS_ALL})
  set(package tocsin-${component})
  set(share ${CPACK_TEMPORARY_DIRECTORY}/${component}/usr/share)
  set(doc ${share}/doc/${package})

  # Policy 10.7.3: a file that postinst creates must not be in the package. postinst copies it from here.
  set(default ${CPACK_TEMPORARY_DIRECTORY}/${component}/etc/default)
  file(COPY ${default} DESTINATION ${share}/${package})
  file(REMOVE_RECURSE ${default})

  # Policy 12.5: a package refers to the system's copy of the Apache License.
  file(WRITE ${doc}/copyright "${notice}
On Debian, the text of the Apache License 2.0 is in /usr/share/common-licenses/Apache-2.0.
")

  # Policy 12.7: the changelogs of the program and of the package.
  file(WRITE ${doc}/changelog "${changelog}")
  file(WRITE ${doc}/changelog.Debian "\
${package} (${CPACK_PACKAGE_VERSION}-${CPACK_DEBIAN_PACKAGE_RELEASE}) unstable; urgency=medium

  * Package Tocsin ${CPACK_PACKAGE_VERSION}. The file changelog.gz lists its changes.

 -- ${CPACK_PACKAGE_CONTACT}  ${date}
")

  file(GLOB pages ${share}/man/man*/*)
  compress(${pages} ${doc}/changelog ${doc}/changelog.Debian)

  if(CPACK_PACKAGE_CONTACT STREQUAL CPACK_TOCSIN_NO_MAINTAINER)
    file(WRITE ${share}/lintian/overrides/${package} "\
# This package was built without TOCSIN_MAINTAINER, so its maintainer is a placeholder.
${package}: bogus-mail-host
${package}: bogus-mail-host-in-debian-changelog
${package}: root-in-contact
")
  endif()

  # Policy 10.9: the modes are 644 and 755, whatever the umask of the build is.
  execute_process(COMMAND chmod -R u=rwX,go=rX ${CPACK_TEMPORARY_DIRECTORY}/${component} COMMAND_ERROR_IS_FATAL ANY)
endforeach()
