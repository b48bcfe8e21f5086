# SPDX-License-Identifier: Apache-2.0
# OTTLA_STATIC links the libraries whose soname changes between distributions, or that a minimal system lacks, into the
# program, and also the C++ runtime, which is too old on systems with glibc 2.34. The C runtime, OpenSSL, Kerberos,
# SASL, PCRE2, expat, zlib, ISA-L, zstd and lz4 stay shared, so that the system's security updates apply.
option(OTTLA_STATIC
    "Link libstdc++, fmt, spdlog, yaml-cpp, RE2, protobuf, snappy, xxHash, liburing and libunistring statically" OFF)
set(OTTLA_SPDLOG spdlog::spdlog)
if(NOT OTTLA_STATIC)
    return()
endif()

# Replaces each shared library in the list `variable` with the archive beside it, if the distribution has one.
function(ottla_prefer_archives variable)
    set(replaced "")
    foreach(library ${${variable}})
        string(REGEX REPLACE "\\.so[.0-9]*$" ".a" archive ${library})
        if(IS_ABSOLUTE ${archive} AND EXISTS ${archive} AND NOT archive MATCHES "/lib(c|m|rt|pthread|z)\\.a$")
            set(library ${archive})
        endif()
        list(APPEND replaced ${library})
    endforeach()
    set(${variable} ${replaced} PARENT_SCOPE)
endfunction()

check_linker_flag(CXX -static-libstdc++ OTTLA_HAS_STATIC_RUNTIME)
ottla_prefer_archives(UNISTRING_LIBRARY)
foreach(target PkgConfig::re2 PkgConfig::protobuf PkgConfig::uring PkgConfig::xxhash Snappy::snappy
        yaml-cpp yaml-cpp::yaml-cpp)
    if(NOT TARGET ${target})
        continue()
    endif()
    get_target_property(alias ${target} ALIASED_TARGET)
    if(alias)
        continue()
    endif()
    get_target_property(configurations ${target} IMPORTED_CONFIGURATIONS)
    list(TRANSFORM configurations PREPEND IMPORTED_LOCATION_)
    foreach(property INTERFACE_LINK_LIBRARIES ${configurations})
        get_target_property(libraries ${target} ${property})
        if(libraries)
            ottla_prefer_archives(libraries)
            set_property(TARGET ${target} PROPERTY ${property} ${libraries})
        endif()
    endforeach()
endforeach()

# Debian has no archives of spdlog and fmt. One file includes spdlog, so its header-only form costs little.
set(OTTLA_SPDLOG spdlog::spdlog_header_only)
# Every file includes fmt, so the library is compiled once, from its headers. The linker then drops the shared one.
target_link_options(ottla_flags INTERFACE LINKER:--as-needed)
if(fmt_VERSION VERSION_LESS 10)
    add_library(ottla_fmt OBJECT ${CMAKE_CURRENT_LIST_DIR}/fmt_library.cc)
    target_link_libraries(ottla_fmt PRIVATE ottla_flags fmt::fmt)
    set_property(GLOBAL APPEND PROPERTY OTTLA_MODULES ottla_fmt)
else()
    target_compile_definitions(ottla_flags INTERFACE FMT_HEADER_ONLY=1)
endif()
