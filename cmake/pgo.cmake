# SPDX-License-Identifier: Apache-2.0
# Profile-guided optimization (docs/adr/0110). Optimized clang builds without tests use the stored profile, which
# `./dev profile` records with the preset `instrumented`. A function that has changed since is compiled without it.
set(OTTLA_PGO use CACHE STRING "use: optimize with cmake/pgo_profile.tar.xz; generate: instrument; off")
set_property(CACHE OTTLA_PGO PROPERTY STRINGS use generate off)
if(NOT OTTLA_PGO MATCHES "^(use|generate|off)$")
    message(FATAL_ERROR "OTTLA_PGO must be use, generate or off, not '${OTTLA_PGO}'")
endif()
if(OTTLA_PGO STREQUAL "off" OR NOT OTTLA_WARM_FLAGS OR OTTLA_TESTS OR OTTLA_SANITIZE)
    return()
endif()

# Private functions are recorded under the name of their file, without its folder. Indirect calls are not profiled.
target_compile_options(ottla_flags INTERFACE -mllvm=-static-func-full-module-prefix=false -mllvm=-disable-vp)
if(OTTLA_PGO STREQUAL "generate")
    # With relocated counters, the counts reach their file even if the process is killed.
    target_compile_options(ottla_flags INTERFACE -fprofile-generate -mllvm=-runtime-counter-relocation)
    target_link_options(ottla_flags INTERFACE -fprofile-generate)
    return()
endif()

# The folder is named after the content, so that a new profile rebuilds everything. The path is relative, so that ccache
# hits in another clone.
set(archive ${CMAKE_CURRENT_LIST_DIR}/pgo_profile.tar.xz)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${archive})
file(SHA1 ${archive} content)
file(ARCHIVE_EXTRACT INPUT ${archive} DESTINATION ${CMAKE_BINARY_DIR}/pgo/${content})
# With a profile the compiler inlines more everywhere, which only makes COLD modules larger.
target_compile_options(ottla_flags INTERFACE
    $<$<NOT:$<STREQUAL:$<TARGET_PROPERTY:OTTLA_KIND>,COLD>>:-fprofile-use=pgo/${content}/ottla.profdata>)
# Hot code lies together, and the rare branches of its functions elsewhere.
target_link_options(ottla_flags INTERFACE LINKER:-z,keep-text-section-prefix)
# Inlining leaves functions without a caller. They would be mapped with their neighbors, and count as idle memory.
target_link_options(ottla_flags INTERFACE LINKER:--gc-sections)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
    target_compile_options(ottla_flags INTERFACE -fsplit-machine-functions)
endif()
