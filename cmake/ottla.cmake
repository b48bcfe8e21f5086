# SPDX-License-Identifier: Apache-2.0
# The functions that define our targets. A module is an OBJECT library, and an executable links every module that it needs.
add_custom_target(ottla_generated)  # src/protocol adds its generator to this.

# ottla_precompiled(name header): a target whose precompiled header others reuse.
function(ottla_precompiled name header)
    file(CONFIGURE OUTPUT ${name}.cc CONTENT "")
    add_library(${name} OBJECT EXCLUDE_FROM_ALL ${CMAKE_CURRENT_BINARY_DIR}/${name}.cc)
    target_precompile_headers(${name} PRIVATE ${header})
    target_link_libraries(${name} PRIVATE ottla_flags fmt::fmt)
    add_dependencies(${name} ottla_generated)
    # A precompiled header holds its clone's paths, and ccache would hand it to another clone.
    set_target_properties(${name} PROPERTIES CXX_COMPILER_LAUNCHER "")
    # For the units that use it, ccache hashes this file in its place. The text of the headers is still hashed,
    # because it is a part of each unit's preprocessed source.
    file(CONFIGURE OUTPUT CMakeFiles/${name}.dir/cmake_pch.hxx.pch.sum CONTENT ${name})
endfunction()

foreach(header pch protocol_pch)
    ottla_precompiled(ottla_${header} ${CMAKE_CURRENT_LIST_DIR}/${header}.h)
    target_compile_options(ottla_${header} PRIVATE -fno-exceptions)
endforeach()

function(ottla_reuse_precompiled target precompiled is_cold)
    # GCC rejects a header that was precompiled at another level of optimization.
    if(NOT (is_cold AND OTTLA_COLD_FLAGS AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU"))
        target_precompile_headers(${target} REUSE_FROM ${precompiled})
    endif()
endfunction()

# ottla_unit_sources(target file...): adds files to a target as one unity group. They share their anonymous namespaces,
# so their private names must differ (tests/tidy/units.py).
function(ottla_unit_sources target first)
    target_sources(${target} PRIVATE ${first} ${ARGN})
    set_target_properties(${target} PROPERTIES UNITY_BUILD_MODE GROUP)
    if(ARGN)
        cmake_path(GET CMAKE_CURRENT_SOURCE_DIR FILENAME folder)
        cmake_path(REMOVE_EXTENSION first OUTPUT_VARIABLE stem)
        string(MAKE_C_IDENTIFIER ${folder}_${stem} group)
        set_source_files_properties(${first} ${ARGN} TARGET_DIRECTORY ${target} PROPERTIES UNITY_GROUP ${group})
    endif()
endfunction()

# ottla_units(target UNIT a.cc b.cc UNIT c.cc ...)
function(ottla_units target)
    set(files "")
    foreach(word ${ARGN} UNIT)
        if(NOT word STREQUAL "UNIT")
            list(APPEND files ${word})
        elseif(files)
            ottla_unit_sources(${target} ${files})
            set(files "")
        endif()
    endforeach()
endfunction()

# ottla_module(name [EXCEPTIONS | PROTOCOL] [COLD] UNIT a.cc b.cc [UNIT c.cc ...] [LINK libs...])
#   EXCEPTIONS   it uses a library that throws, and has no precompiled header. Our own code does not throw
#   PROTOCOL     its precompiled header has the generated messages
#   COLD         plain Produce and Fetch requests do not use it, so a release optimizes it one level less
function(ottla_module name)
    cmake_parse_arguments(ARG "EXCEPTIONS;PROTOCOL;COLD" "" "LINK" ${ARGN})
    set(target ottla_${name})
    add_library(${target} OBJECT)
    ottla_units(${target} ${ARG_UNPARSED_ARGUMENTS})
    target_link_libraries(${target} PUBLIC ottla_flags fmt::fmt ${ARG_LINK})
    add_dependencies(${target} ottla_generated)
    if(ARG_COLD)
        target_compile_options(${target} PRIVATE ${OTTLA_COLD_FLAGS})
    else()
        target_compile_options(${target} PRIVATE ${OTTLA_PROFILE_FLAGS})
    endif()
    if(NOT ARG_EXCEPTIONS)
        set(precompiled ottla_pch)
        if(ARG_PROTOCOL)
            set(precompiled ottla_protocol_pch)
        endif()
        target_compile_options(${target} PRIVATE -fno-exceptions)
        ottla_reuse_precompiled(${target} ${precompiled} ${ARG_COLD})
    endif()
    if(NOT name MATCHES "^app")
        set_property(GLOBAL APPEND PROPERTY OTTLA_MODULES ${target})
    endif()
endfunction()

# ottla_executable(name [EXCLUDE_FROM_ALL] file...): its files are compiled one by one, unless they are added as a unit.
function(ottla_executable name)
    add_executable(${name} ${ARGN})
    set_target_properties(${name} PROPERTIES UNITY_BUILD_MODE GROUP)
    target_link_libraries(${name} PRIVATE ottla_flags fmt::fmt Threads::Threads)
    add_dependencies(${name} ottla_generated)
endfunction()

# Links every module of src/, except those of app/, into an executable.
function(ottla_link_all target)
    get_property(modules GLOBAL PROPERTY OTTLA_MODULES)
    target_link_libraries(${target} PRIVATE ${modules})
endfunction()
