# SPDX-License-Identifier: Apache-2.0
# The flags of all our targets, as the interface library ottla_flags.
include(CheckLinkerFlag)

if((CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS OTTLA_MIN_GCC) OR
   (CMAKE_CXX_COMPILER_ID MATCHES "Clang" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS OTTLA_MIN_CLANG))
    message(FATAL_ERROR "${CMAKE_CXX_COMPILER} is version ${CMAKE_CXX_COMPILER_VERSION}. ${OTTLA_COMPILER_ADVICE} "
        "Then unset CXX, and run cmake with --fresh.")
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

set(OTTLA_SANITIZE "" CACHE STRING "address, thread, or empty")
option(OTTLA_WERROR "Treat warnings as errors" OFF)

string(TOUPPER "${CMAKE_BUILD_TYPE}" build_type)
set(OTTLA_USER_FLAGS " ${CMAKE_CXX_FLAGS} ${CMAKE_CXX_FLAGS_${build_type}} ${CMAKE_EXE_LINKER_FLAGS}")
# An optimization level in CXXFLAGS applies to every module.
if(build_type MATCHES "^(RELEASE|RELWITHDEBINFO)$" AND NOT " ${CMAKE_CXX_FLAGS}" MATCHES " -O")
    set(OTTLA_COLD_FLAGS -O1)
endif()

add_library(ottla_flags INTERFACE)
target_include_directories(ottla_flags INTERFACE
    ${PROJECT_SOURCE_DIR}/include ${PROJECT_SOURCE_DIR}/src ${PROJECT_BINARY_DIR}/generated)
target_compile_options(ottla_flags INTERFACE -ffile-prefix-map=${PROJECT_SOURCE_DIR}=.
    -Wall -Wextra -Wno-missing-field-initializers $<$<BOOL:${OTTLA_WERROR}>:-Werror>)
target_compile_definitions(ottla_flags INTERFACE $<$<BOOL:${OTTLA_PLANTED_BUGS}>:OTTLA_PLANTED_BUGS=1>)
if(CMAKE_CXX_COMPILER_ID MATCHES "Clang")
    target_compile_options(ottla_flags INTERFACE
        -Wpedantic -Wshadow -Wconversion -Wsign-conversion -Wnon-virtual-dtor -Wold-style-cast -Wno-c99-designator)
    # Clang's type-based alias analysis does not know that placement new changes the type of memory. It can let the store
    # of a destructor pass that of the next constructor: on arm64, an error assigned to a Result<unique_ptr> lost its code.
    target_compile_options(ottla_flags INTERFACE -fno-strict-aliasing)
else()
    # Without it, below -O2, the stack grows whenever one coroutine resumes another.
    target_compile_options(ottla_flags INTERFACE -foptimize-sibling-calls)
    # GCC takes the files of a unity build for headers, and warns of every coroutine that holds a lambda.
    target_compile_options(ottla_flags INTERFACE -Wno-subobject-linkage)
endif()

option(OTTLA_INLINE_LESS "Inline only what is tiny: for builds that are compiled more than they run" OFF)
if(OTTLA_INLINE_LESS AND CMAKE_CXX_COMPILER_ID MATCHES "Clang")
    target_compile_options(ottla_flags INTERFACE -mllvm=-inline-threshold=20)
endif()

if(OTTLA_SANITIZE STREQUAL "address")
    set(sanitizers -fsanitize=address,undefined -fno-sanitize-recover=all)
elseif(OTTLA_SANITIZE STREQUAL "thread")
    set(sanitizers -fsanitize=thread)
elseif(OTTLA_SANITIZE)
    message(FATAL_ERROR "OTTLA_SANITIZE must be address, thread or empty, not '${OTTLA_SANITIZE}'")
endif()
if(OTTLA_SANITIZE)
    target_compile_options(ottla_flags INTERFACE ${sanitizers} -fno-omit-frame-pointer)
    target_link_options(ottla_flags INTERFACE ${sanitizers})
    target_compile_definitions(ottla_flags INTERFACE OTTLA_SANITIZED=1)
endif()

option(OTTLA_FAST_TOOLS "Use mold and ccache, if they are installed" OFF)
if(OTTLA_FAST_TOOLS)
    check_linker_flag(CXX -fuse-ld=mold OTTLA_HAS_MOLD)
    # mold 1.10 aborts on the instrumented program.
    if(OTTLA_HAS_MOLD AND NOT OTTLA_USER_FLAGS MATCHES "-fuse-ld=" AND NOT OTTLA_PGO STREQUAL "generate")
        target_link_options(ottla_flags INTERFACE -fuse-ld=mold)
    endif()
    find_program(OTTLA_CCACHE ccache)
    if(OTTLA_CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
        # These settings let ccache work with precompiled headers, and share objects between clones. The ignored
        # options are the paths of the profile and of the precompiled headers, whose contents it hashes anyway.
        set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env
            CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_NODEPEND=1 CCACHE_PCH_EXTSUM=1
            "CCACHE_IGNOREOPTIONS=-fprofile-use=* -Xclang ${PROJECT_BINARY_DIR}/*"
            CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime ${OTTLA_CCACHE})
        target_compile_options(ottla_flags INTERFACE "$<$<CXX_COMPILER_ID:Clang>:SHELL:-Xclang -fno-pch-timestamp>")
    endif()
endif()
