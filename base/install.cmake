# SPDX-License-Identifier: Apache-2.0
# What `cmake --install` and `cpack` put where. alertmanager/install and vmalert/install look like
# the tree that they are installed to; manual pages and completion are made by the programs.
include(GNUInstallDirs)
set(made ${CMAKE_BINARY_DIR}/install)

set(programs_run ON)
if(CMAKE_CROSSCOMPILING AND NOT CMAKE_CROSSCOMPILING_EMULATOR)
  set(programs_run OFF)
  message(STATUS "Manual pages and completion are left out: they need CMAKE_CROSSCOMPILING_EMULATOR")
endif()

# tocsin_install_output(<component> <program> <switch> <path>): what `<program> --<switch>` prints.
# It is asked while installing, so that a build of the programs alone can be installed.
function(tocsin_install_output component program switch path)
  if(NOT programs_run)
    return()
  endif()
  cmake_path(GET path FILENAME name)
  cmake_path(GET path PARENT_PATH folder)
  file(MAKE_DIRECTORY ${made}/output)
  install(CODE "file(REMOVE \"${made}/output/${name}\") # it may be root's
    execute_process(COMMAND \"${CMAKE_COMMAND}\" -E env HOME=/nonexistent
      ${CMAKE_CROSSCOMPILING_EMULATOR} \"$<TARGET_FILE:${program}>\" --${switch}
      OUTPUT_FILE \"${made}/output/${name}\" COMMAND_ERROR_IS_FATAL ANY)" COMPONENT ${component})
  install(FILES ${made}/output/${name} DESTINATION ${folder} COMPONENT ${component})
endfunction()

if(EXISTS /etc/debian_version)
  set(zsh_functions vendor-completions)
else()
  set(zsh_functions site-functions)
endif()

# tocsin_install(<folder and component> <program>…)
function(tocsin_install component)
  set(package tocsin-${component})
  foreach(program ${ARGN})
    install(TARGETS ${program} RUNTIME DESTINATION bin COMPONENT ${component})
    set(of ${component} ${program})
    tocsin_install_output(${of} help-man share/man/man1/${program}.1)
    tocsin_install_output(${of} completion-script-bash share/bash-completion/completions/${program})
    tocsin_install_output(${of} completion-script-zsh share/zsh/${zsh_functions}/_${program})
    tocsin_install_output(${of} completion-script-fish share/fish/vendor_completions.d/${program}.fish)
  endforeach()
  install(FILES LICENSE DESTINATION share/doc/${package} RENAME copyright COMPONENT ${component})
  install(FILES NOTICE DESTINATION share/doc/${package} COMPONENT ${component})
  set(production share/tocsin/production/systemd)
  install(DIRECTORY docker/production/systemd/${component} DESTINATION ${production} COMPONENT ${component})
  install(FILES docker/production/systemd/default/${component} DESTINATION ${production}/default COMPONENT ${component})

  # Texts name the prefix, which `cmake --install --prefix` may change. What is in etc stays as its
  # admin left it.
  set(from ${CMAKE_SOURCE_DIR}/${component}/install)
  install(CODE "set(FROM \"${from}\")\nset(MADE \"${made}/${component}\")" COMPONENT ${component})
  install(CODE [=[
    get_filename_component(PREFIX "${CMAKE_INSTALL_PREFIX}" ABSOLUTE)
    set(ETC ${PREFIX}/etc)
    if(PREFIX STREQUAL "/usr")
      set(ETC /etc)
    endif()
    file(GLOB_RECURSE files RELATIVE ${FROM} ${FROM}/etc/* ${FROM}/lib/*)
    if(NOT ETC STREQUAL "/etc")
      list(FILTER files EXCLUDE REGEX "^etc/amtool/") # it is looked for nowhere else
    endif()
    foreach(file ${files})
      configure_file(${FROM}/${file} ${MADE}/${file} @ONLY)
      string(REGEX REPLACE "^etc/" "${ETC}/" to ${file})
      cmake_path(ABSOLUTE_PATH to BASE_DIRECTORY ${PREFIX})
      if(file MATCHES "^lib/" OR NOT EXISTS $ENV{DESTDIR}${to})
        cmake_path(GET to PARENT_PATH folder)
        file(INSTALL ${MADE}/${file} DESTINATION ${folder})
      endif()
    endforeach()]=] COMPONENT ${component})
endfunction()

tocsin_install(alertmanager alertmanager amtool)
tocsin_install(vmalert vmalert vmalert-tool)
# Each package may be installed alone, and two packages cannot own the same path.
set(monitoring docker/monitoring/alerts.yml docker/monitoring/dashboard.json)
install(FILES ${monitoring} DESTINATION share/tocsin/monitoring COMPONENT vmalert)
install(FILES ${monitoring} DESTINATION share/tocsin-alertmanager/monitoring COMPONENT alertmanager)

# These two are in Debian's package only.
configure_file(alertmanager/install/debian/alertmanager-takeover.8 ${made}/debian/alertmanager-takeover.8 @ONLY)
install(PROGRAMS alertmanager/install/debian/alertmanager-takeover DESTINATION sbin
  COMPONENT alertmanager EXCLUDE_FROM_ALL)
install(FILES ${made}/debian/alertmanager-takeover.8 DESTINATION share/man/man8
  COMPONENT alertmanager EXCLUDE_FROM_ALL)

# ---- Debian's packages ---------------------------------------------------------------------
# Both stand beside Debian's prometheus-alertmanager and victoria-metrics.
set(CPACK_GENERATOR DEB)
string(REPLACE - ~ CPACK_PACKAGE_VERSION ${version}) # dpkg sorts 1.0~dev before 1.0
set(CPACK_SET_DESTDIR ON) # for /etc
set(CPACK_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES ON)
set(TOCSIN_MAINTAINER "$ENV{TOCSIN_MAINTAINER}" CACHE STRING "The Debian packages' maintainer, as Name <address>")
set(CPACK_TOCSIN_NO_MAINTAINER "Tocsin <root@localhost>") # a package must have the field
if(TOCSIN_MAINTAINER STREQUAL "")
  set(CPACK_PACKAGE_CONTACT "${CPACK_TOCSIN_NO_MAINTAINER}")
else()
  set(CPACK_PACKAGE_CONTACT "${TOCSIN_MAINTAINER}")
endif()
# Each release of Debian has other versions of the shared libraries, so its number is in the packages' version.
# Debian's testing and unstable, and Ubuntu, have a name in place of the number, as in "trixie/sid".
set(CPACK_DEBIAN_PACKAGE_RELEASE 1)
if(EXISTS /etc/debian_version)
  file(READ /etc/debian_version debian_version)
  string(REGEX MATCH "^[0-9a-z]+" debian_version "${debian_version}")
  set(CPACK_DEBIAN_PACKAGE_RELEASE deb${debian_version})
endif()
set(CPACK_PRE_BUILD_SCRIPTS ${CMAKE_SOURCE_DIR}/base/install/debian_policy.cmake)
set(CPACK_VERBATIM_VARIABLES ON) # a maintainer's name may have quotes
set(CPACK_COMPONENTS_ALL alertmanager vmalert)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION net)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_DEBIAN_PACKAGE_DEPENDS
  "systemd | systemd-standalone-sysusers, systemd | systemd-standalone-tmpfiles, libcurl4 (>= 7.87)")
# dpkg-shlibdeps sees only symbols, not libcurl's options or SQLite's syntax.
set(CPACK_DEBIAN_ALERTMANAGER_PACKAGE_DEPENDS "${CPACK_DEBIAN_PACKAGE_DEPENDS}, libsqlite3-0 (>= 3.35)")
set(CPACK_DEBIAN_PACKAGE_RECOMMENDS "ca-certificates, tzdata")
set(CPACK_DEBIAN_ALERTMANAGER_PACKAGE_SUGGESTS librdkafka1) # loaded for events to Kafka
set(CPACK_COMPONENT_ALERTMANAGER_DESCRIPTION [[
Alertmanager in C, with amtool
Tocsin's Alertmanager groups alerts, removes duplicates and notifies their
receivers. It has the flags, the configuration and the API of Prometheus
Alertmanager. The client amtool manages alerts and silences from a shell.]])
set(CPACK_COMPONENT_VMALERT_DESCRIPTION [[
vmalert in C, with vmalert-tool
Tocsin's vmalert evaluates alerting and recording rules against a datasource,
and sends the alerts to Alertmanager. It has the flags and the rule files of
VictoriaMetrics' vmalert. The program vmalert-tool tests and checks rules.]])

# tocsin_package(<component> <file that another package has as well>…)
function(tocsin_package component)
  string(TOUPPER ${component} upper)
  set(PROGRAM ${component})
  set(PACKAGE tocsin-${component})
  list(JOIN ARGN " " DIVERTED)
  set(control ${made}/debian/${component})
  foreach(script preinst postinst prerm postrm)
    configure_file(base/install/${script} ${control}/${script} @ONLY
      FILE_PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
  endforeach()
  file(GLOB_RECURSE conffiles RELATIVE ${CMAKE_SOURCE_DIR}/${component}/install ${component}/install/etc/*)
  list(REMOVE_ITEM conffiles etc/default/${component}) # postinst creates it
  list(TRANSFORM conffiles PREPEND /)
  list(JOIN conffiles "\n" conffiles)
  file(CONFIGURE OUTPUT ${control}/conffiles CONTENT "${conffiles}\n")
  set(CPACK_DEBIAN_${upper}_PACKAGE_NAME ${PACKAGE} PARENT_SCOPE)
  set(CPACK_DEBIAN_${upper}_PACKAGE_CONTROL_EXTRA
    "${control}/preinst;${control}/postinst;${control}/prerm;${control}/postrm;${control}/conffiles"
    PARENT_SCOPE)
endfunction()

tocsin_package(alertmanager /usr/bin/amtool /usr/share/man/man1/amtool.1.gz
  /usr/share/bash-completion/completions/amtool)
tocsin_package(vmalert /usr/bin/vmalert /usr/bin/vmalert-tool)
include(CPack)
