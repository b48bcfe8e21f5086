# SPDX-License-Identifier: Apache-2.0
# The compiler and the build type for a user who names none. This has to run before project().

# Older versions miscompile coroutines or lack parts of C++23 (docs/adr/0001-compiler-and-coroutine-rules.md).
set(OTTLA_MIN_CLANG 19)
set(OTTLA_MIN_GCC 14)
string(CONCAT OTTLA_COMPILER_ADVICE "Ottla needs clang ${OTTLA_MIN_CLANG} or GCC ${OTTLA_MIN_GCC}, or newer. "
    "On Debian and Ubuntu: apt install clang-${OTTLA_MIN_CLANG}.")

function(ottla_is_suitable_compiler result program)
    execute_process(COMMAND ${program} -dM -E -x c++ /dev/null OUTPUT_VARIABLE macros ERROR_QUIET)
    if(macros MATCHES "__clang_major__ ([0-9]+)")
        set(minimum ${OTTLA_MIN_CLANG})
    elseif(macros MATCHES "__GNUC__ ([0-9]+)")
        set(minimum ${OTTLA_MIN_GCC})
    endif()
    if(NOT minimum OR CMAKE_MATCH_1 LESS minimum)
        set(${result} FALSE PARENT_SCOPE)
    endif()
endfunction()

if(NOT CMAKE_CXX_COMPILER AND "$ENV{CXX}" STREQUAL "" AND NOT CMAKE_TOOLCHAIN_FILE)
    find_program(CMAKE_CXX_COMPILER VALIDATOR ottla_is_suitable_compiler DOC "The C++ compiler"
        NAMES clang++-19 clang++ clang++-20 clang++-21 clang++-22 c++ g++ g++-14 g++-15 g++-16)
    if(NOT CMAKE_CXX_COMPILER)
        unset(CMAKE_CXX_COMPILER CACHE)
        message(FATAL_ERROR "Found no suitable C++ compiler. ${OTTLA_COMPILER_ADVICE}")
    endif()
endif()

# CMake itself ignores CPPFLAGS, which dpkg-buildflags sets.
string(APPEND CMAKE_CXX_FLAGS_INIT " $ENV{CPPFLAGS}")
# The benchmarks and the stored profile use -O2.
set(CMAKE_CXX_FLAGS_RELEASE "-O2 -DNDEBUG" CACHE STRING "Flags of the C++ compiler in Release builds")
# The flags of a build type come last, and would override the user's optimization level.
if(NOT CMAKE_BUILD_TYPE AND "$ENV{CMAKE_BUILD_TYPE}" STREQUAL "" AND NOT " ${CMAKE_CXX_FLAGS} $ENV{CXXFLAGS}" MATCHES " -O")
    set(CMAKE_BUILD_TYPE Release CACHE STRING "Release, RelWithDebInfo, MinSizeRel, Debug or None" FORCE)
endif()
