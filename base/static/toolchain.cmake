# SPDX-License-Identifier: Apache-2.0
# The toolchain of the preset `static`. It prepares the libraries at each configuration, in
# <build directory>/libraries. TOCSIN_ARCH is amd64 or arm64; the default is the machine's own.
if(NOT TOCSIN_ARCH)
  execute_process(COMMAND dpkg --print-architecture OUTPUT_VARIABLE TOCSIN_ARCH
                  OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
endif()
if(TOCSIN_ARCH STREQUAL amd64)
  set(CMAKE_SYSTEM_PROCESSOR x86_64)
elseif(TOCSIN_ARCH STREQUAL arm64)
  set(CMAKE_SYSTEM_PROCESSOR aarch64)
else()
  message(FATAL_ERROR "The static programs are built on Debian 12, with TOCSIN_ARCH=amd64 or arm64")
endif()

set(TOCSIN_STATIC ON)
set(TOCSIN_LIBRARIES ${CMAKE_BINARY_DIR}/libraries CACHE PATH "The libraries of the static programs")
set(CMAKE_TRY_COMPILE_PLATFORM_VARIABLES TOCSIN_ARCH TOCSIN_LIBRARIES)
# The script builds only the libraries that are missing or have new options. CMake also reads this file for each
# of its test programs, which need no second look.
get_property(is_test_program GLOBAL PROPERTY IN_TRY_COMPILE)
if(NOT is_test_program)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${CMAKE_CURRENT_LIST_DIR}/libraries.sh)
  execute_process(COMMAND ${CMAKE_CURRENT_LIST_DIR}/libraries.sh build ${TOCSIN_ARCH} ${TOCSIN_LIBRARIES}
                  COMMAND_ERROR_IS_FATAL ANY)
endif()

set(triplet ${CMAKE_SYSTEM_PROCESSOR}-linux-gnu)
set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSROOT ${TOCSIN_LIBRARIES}/root)
set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
set(CMAKE_FIND_ROOT_PATH_MODE_LIBRARY ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_INCLUDE ONLY)
set(ENV{PKG_CONFIG_SYSROOT_DIR} ${CMAKE_SYSROOT})
set(ENV{PKG_CONFIG_LIBDIR} ${CMAKE_SYSROOT}/usr/lib/${triplet}/pkgconfig)
set(ENV{PKG_CONFIG_PATH} "")
# The linker warns of getaddrinfo, dlopen and the like. start.c keeps them from loading anything.
# -B: a cross compiler would prefer its own copy of glibc, which gets no security updates.
set(CMAKE_EXE_LINKER_FLAGS_INIT "-B${CMAKE_SYSROOT}/usr/lib/${triplet} -static-pie")
# Programs that are built for this machine's architecture run here, also in CMake's cross mode.
if(CMAKE_SYSTEM_PROCESSOR STREQUAL CMAKE_HOST_SYSTEM_PROCESSOR)
  set(CMAKE_CROSSCOMPILING_EMULATOR env)
  set(compiler_prefix "")
else()
  set(CMAKE_CROSSCOMPILING_EMULATOR qemu-${CMAKE_SYSTEM_PROCESSOR})
  set(compiler_prefix ${TOCSIN_LIBRARIES}/compiler/bin/${triplet}-)
endif()
set(CMAKE_C_COMPILER ${compiler_prefix}gcc)
set(CMAKE_CXX_COMPILER ${compiler_prefix}g++)
