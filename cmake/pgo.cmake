# SPDX-License-Identifier: Apache-2.0
# Profile-guided optimization with clang (docs/adr/0110). `./dev profile` records the stored profile. A function that has
# changed since is compiled without it.
set(OTTLA_PGO off CACHE STRING "use: optimize with cmake/pgo_profile.tar.xz; generate: instrument; off")
set_property(CACHE OTTLA_PGO PROPERTY STRINGS use generate off)
if(NOT OTTLA_PGO)
    return()
elseif(NOT OTTLA_PGO MATCHES "^(use|generate)$")
    message(FATAL_ERROR "OTTLA_PGO must be use, generate or off, not '${OTTLA_PGO}'")
elseif(NOT CMAKE_CXX_COMPILER_ID MATCHES "Clang")
    message(WARNING "Building without the profile, which only clang reads. -DOTTLA_PGO=off silences this.")
    return()
endif()

# One line for the compiler, and one for each source file. The archive keeps them beside the profile.
file(GLOB_RECURSE sources RELATIVE ${PROJECT_SOURCE_DIR} include/*.h src/*.h src/*.cc)
string(REGEX MATCH "^[0-9]+" major ${CMAKE_CXX_COMPILER_VERSION})
set(inputs "clang ${major}")
foreach(source ${sources})
    file(SHA1 ${PROJECT_SOURCE_DIR}/${source} digest)
    string(SUBSTRING ${digest} 0 8 digest)
    list(APPEND inputs "${source} ${digest}")
endforeach()

# Private functions are recorded under the name of their file, without its folder. Indirect calls are not profiled.
set(OTTLA_PROFILE_FLAGS -mllvm=-static-func-full-module-prefix=false -mllvm=-disable-vp)
if(OTTLA_PGO STREQUAL "generate")
    list(JOIN inputs "\n" text)
    file(WRITE ${PROJECT_BINARY_DIR}/profile_inputs.txt "${text}\n")
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${sources})
    # With relocated counters, the counts reach their file even if the process is killed.
    list(APPEND OTTLA_PROFILE_FLAGS -fprofile-generate -mllvm=-runtime-counter-relocation)
    target_link_options(ottla_flags INTERFACE -fprofile-generate)
    return()
endif()

# The folder is named after the content, so that a new profile rebuilds its users.
set(archive ${CMAKE_CURRENT_LIST_DIR}/pgo_profile.tar.xz)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${archive})
file(SHA1 ${archive} content)
set(profile ${PROJECT_BINARY_DIR}/pgo/${content})
file(ARCHIVE_EXTRACT INPUT ${archive} DESTINATION ${profile})

file(STRINGS ${profile}/profile_inputs.txt recorded)
list(LENGTH inputs total)
list(REMOVE_ITEM inputs ${recorded})
list(LENGTH inputs changed)
if(changed GREATER 0)
    message(STATUS "The optimization profile is stale: ${changed} of its ${total} inputs (source files and the compiler) "
        "have changed. That affects only speed; `./dev profile` records a new one.")
endif()

# The message above replaces a warning for every changed function.
list(APPEND OTTLA_PROFILE_FLAGS -fprofile-use=${profile}/ottla.profdata -Wno-backend-plugin)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
    list(APPEND OTTLA_PROFILE_FLAGS -fsplit-machine-functions)
endif()
# Hot code lies together, and the rare branches of its functions elsewhere. GNU ld does that by default.
if(OTTLA_FAST_TOOLS AND OTTLA_HAS_MOLD)
    target_link_options(ottla_flags INTERFACE LINKER:-z,keep-text-section-prefix)
endif()
# Inlining leaves functions without a caller. They would be mapped with their neighbors, and count as idle memory.
target_link_options(ottla_flags INTERFACE LINKER:--gc-sections)
