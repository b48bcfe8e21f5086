# SPDX-License-Identifier: Apache-2.0
# Everything that does not come with the compiler. Debian names: see `dev`.
# The generator needs Python; a version manager may have put shims in front of the system one.
if(NOT Python3_EXECUTABLE AND EXISTS /usr/bin/python3)
    set(Python3_EXECUTABLE /usr/bin/python3)
endif()
find_package(Python3 3.11 REQUIRED COMPONENTS Interpreter)
find_package(Threads REQUIRED)
find_package(fmt REQUIRED)
find_package(spdlog REQUIRED)
find_package(yaml-cpp REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(ZLIB REQUIRED)
find_library(ISAL_LIBRARY isal REQUIRED)
find_package(EXPAT REQUIRED)
find_package(Boost 1.81 REQUIRED)
# Compiled, to keep builds short, and static, so that the program does not depend on one Boost version.
find_library(BOOST_JSON_LIBRARY NAMES libboost_json.a HINTS ${Boost_LIBRARY_DIRS} REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(zstd REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(lz4 REQUIRED IMPORTED_TARGET liblz4)
pkg_check_modules(re2 REQUIRED IMPORTED_TARGET re2)
pkg_check_modules(protobuf REQUIRED IMPORTED_TARGET protobuf>=3.21)
# They ask for -pthread, which the precompiled header does not know; Threads::Threads is linked anyway.
set_target_properties(PkgConfig::re2 PkgConfig::protobuf PROPERTIES INTERFACE_COMPILE_OPTIONS "")
pkg_check_modules(xxhash REQUIRED IMPORTED_TARGET libxxhash)
pkg_check_modules(uring REQUIRED IMPORTED_TARGET liburing>=2.3)
pkg_check_modules(gssapi REQUIRED libsasl2 krb5-gssapi krb5)
pkg_check_modules(pcre2 REQUIRED libpcre2-8)
find_library(UNISTRING_LIBRARY unistring REQUIRED)
# Only its headers: src/io/curl_handle.cc loads the library at its first use.
pkg_check_modules(curl REQUIRED libcurl>=7.87)
find_file(PROTOZERO_HEADER protozero/pbf_reader.hpp REQUIRED)
# The console embeds it. It is the same file for every architecture.
find_file(CHART_JS chart.min.js PATHS /usr/share/javascript/chart.js NO_CMAKE_FIND_ROOT_PATH REQUIRED)
find_package(Snappy REQUIRED)
if(OTTLA_TESTS)
    find_package(GTest REQUIRED)
endif()
