# SPDX-License-Identifier: Apache-2.0
# A module is one folder of src/: an OBJECT library (no archive to rewrite, fast relinks) that shares
# one precompiled header. Executables link every module they name; objects are not transitive.

# ottla_precompiled(name header): one precompiled header for many targets. Not CMake's own, which writes
# absolute paths into every command line, so that ccache misses in every other clone.
function(ottla_precompiled name header)
    if(CMAKE_CXX_COMPILER_ID MATCHES "Clang")
        add_library(${name} OBJECT ${header})
        set_source_files_properties(${header} PROPERTIES LANGUAGE CXX HEADER_FILE_ONLY OFF)
        target_compile_options(${name} PRIVATE -x c++-header)
        set_target_properties(${name} PROPERTIES CXX_COMPILER_LAUNCHER ${CMAKE_SOURCE_DIR}/cmake/compile_pch.sh)
    else()
        file(GENERATE OUTPUT ${CMAKE_BINARY_DIR}/${name}.cc CONTENT "")
        add_library(${name} OBJECT ${CMAKE_BINARY_DIR}/${name}.cc)
        target_precompile_headers(${name} PRIVATE ${header})
    endif()
    target_include_directories(${name} PUBLIC ${CMAKE_SOURCE_DIR}/include)
    target_link_libraries(${name} PUBLIC ottla_flags fmt::fmt)
endfunction()

# ottla_use_precompiled(target name): compiles target's sources on top of that header.
function(ottla_use_precompiled target name)
    if(CMAKE_CXX_COMPILER_ID MATCHES "Clang")
        get_target_property(header ${name} SOURCES)
        get_target_property(folder ${name} BINARY_DIR)
        get_target_property(source ${name} SOURCE_DIR)
        cmake_path(ABSOLUTE_PATH header BASE_DIRECTORY ${source})
        cmake_path(RELATIVE_PATH header BASE_DIRECTORY ${source})
        cmake_path(RELATIVE_PATH folder BASE_DIRECTORY ${CMAKE_BINARY_DIR})
        set(built "${folder}/CMakeFiles/${name}.dir/${header}.o")
        cmake_path(NORMAL_PATH built)
        target_compile_options(${target} PRIVATE $<$<COMPILE_LANGUAGE:CXX>:-Winvalid-pch>
            "$<$<COMPILE_LANGUAGE:CXX>:SHELL:-include-pch ${built}.pch>")
        cmake_language(EVAL CODE "cmake_language(DEFER DIRECTORY [[${CMAKE_SOURCE_DIR}]]
            CALL ottla_wait_for_precompiled ${target} [[${CMAKE_BINARY_DIR}/${built}]])")
    else()
        target_precompile_headers(${target} REUSE_FROM ${name})
    endif()
endfunction()

# Called when every source of the target is known: each of them is rebuilt after the header.
function(ottla_wait_for_precompiled target built)
    get_target_property(sources ${target} SOURCES)
    get_target_property(folder ${target} SOURCE_DIR)
    foreach(source ${sources})
        cmake_path(ABSOLUTE_PATH source BASE_DIRECTORY ${folder})
        set_property(SOURCE ${source} TARGET_DIRECTORY ${target} APPEND PROPERTY OBJECT_DEPENDS ${built})
    endforeach()
endfunction()

# The one with exceptions is for tests and benchmarks.
ottla_precompiled(ottla_pch ${CMAKE_SOURCE_DIR}/cmake/pch.h)
ottla_precompiled(ottla_exceptions_pch ${CMAKE_SOURCE_DIR}/cmake/pch.h)
set_target_properties(ottla_exceptions_pch PROPERTIES EXCLUDE_FROM_ALL ON)
target_compile_options(ottla_pch PRIVATE -fno-exceptions)

set(below ottla_pch)
foreach(layer protocol_pch server_pch)
    ottla_precompiled(ottla_${layer} ${CMAKE_SOURCE_DIR}/cmake/${layer}.h)
    target_compile_options(ottla_${layer} PRIVATE -fno-exceptions)
    target_include_directories(ottla_${layer} PRIVATE ${CMAKE_SOURCE_DIR}/src ${CMAKE_BINARY_DIR}/generated)
    add_dependencies(ottla_${layer} ottla_generated)
    if(CMAKE_CXX_COMPILER_ID MATCHES "Clang")
        ottla_use_precompiled(ottla_${layer} ${below})
    endif()
    set(below ottla_${layer})
endforeach()

# ottla_unit_sources(target file...): adds files of the current folder to a target as one translation unit. Most of
# a file's compile time goes into templates that its neighbors instantiate too, and a unit does that once. The files
# of a unit share their anonymous namespaces, so their private names must differ.
option(OTTLA_UNITY "Compile the files of each unit together; OFF gives editors a command for every file" ON)
function(ottla_unit_sources target first)
    set(files ${first} ${ARGN})
    list(TRANSFORM files PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/ REGEX "^[^/]")
    if(OTTLA_UNITY AND ARGN)
        # Relative includes, so that ccache finds the unit again in another clone.
        set(text "")
        foreach(file ${files})
            cmake_path(RELATIVE_PATH file BASE_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
            string(APPEND text "#include \"${file}\"\n")
        endforeach()
        string(MAKE_C_IDENTIFIER ${first} name)
        string(REGEX REPLACE "_cc$" "_unit.cc" name ${name})
        set(files ${CMAKE_CURRENT_BINARY_DIR}/${name})
        file(CONFIGURE OUTPUT ${files} CONTENT "${text}")
    endif()
    target_sources(${target} PRIVATE ${files})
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

# ottla_module(name [EXCEPTIONS] [PROTOCOL | SERVER] [HOT | COLD | UNOPTIMIZED] UNIT a.cc b.cc [UNIT c.cc ...] [LINK libs...])
#   EXCEPTIONS   it uses a library that throws. Our own code does not, and compiles faster without them
#   PROTOCOL     it includes generated messages, which are precompiled for it
#   SERVER       it also includes the headers of the server and the shard, which are precompiled for it
#   HOT          it runs for every record or byte: it gets the default inlining, which other modules limit
#   COLD         no record passes through it: it is optimized less
#   UNOPTIMIZED  only commands, an administrator's requests, or the start and stop of a node run it
function(ottla_module name)
    cmake_parse_arguments(ARG "EXCEPTIONS;PROTOCOL;SERVER;HOT;COLD;UNOPTIMIZED" "" "LINK" ${ARGN})
    add_library(ottla_${name} OBJECT)
    ottla_units(ottla_${name} ${ARG_UNPARSED_ARGUMENTS})
    target_include_directories(ottla_${name} PUBLIC ${CMAKE_SOURCE_DIR}/include ${CMAKE_SOURCE_DIR}/src
        ${CMAKE_BINARY_DIR}/generated)
    target_link_libraries(ottla_${name} PUBLIC ottla_flags fmt::fmt ${ARG_LINK})
    add_dependencies(ottla_${name} ottla_generated)
    set(kind WARM)
    foreach(marked HOT COLD UNOPTIMIZED)
        if(ARG_${marked})
            set(kind ${marked})
        endif()
    endforeach()
    set_target_properties(ottla_${name} PROPERTIES OTTLA_KIND ${kind})
    target_compile_options(ottla_${name} PRIVATE ${OTTLA_${kind}_FLAGS})
    if(NOT ARG_EXCEPTIONS)
        target_compile_options(ottla_${name} PRIVATE -fno-exceptions)
    endif()
    set(precompiled ottla_pch)
    if(ARG_SERVER)
        set(precompiled ottla_server_pch)
    elseif(ARG_PROTOCOL)
        set(precompiled ottla_protocol_pch)
    endif()
    if(NOT ARG_UNOPTIMIZED AND NOT ARG_EXCEPTIONS)
        ottla_use_precompiled(ottla_${name} ${precompiled})
    elseif(CMAKE_CXX_COMPILER_ID MATCHES "Clang")
        # The header was parsed with optimization and without exceptions. That is harmless: the linker mixes
        # the inline functions of all modules anyway.
        target_compile_options(ottla_${name} PRIVATE "SHELL:-Xclang -fno-validate-pch")
        ottla_use_precompiled(ottla_${name} ${precompiled})
    endif()
    if(NOT name MATCHES "^app")
        set_property(GLOBAL APPEND PROPERTY OTTLA_${kind}_MODULES ottla_${name})
    endif()
endfunction()

# Links every module of src/, except those of app/, into an executable. The linker keeps the first copy of an inline
# function, so the most optimized modules come first.
function(ottla_link_all target)
    foreach(kind HOT WARM COLD UNOPTIMIZED)
        get_property(modules GLOBAL PROPERTY OTTLA_${kind}_MODULES)
        target_link_libraries(${target} PRIVATE ${modules})
    endforeach()
    target_link_libraries(${target} PRIVATE Threads::Threads)
endfunction()

# ottla_application(name SOURCES main.cc ... [LINK libs...]): an executable of src/app with every module in
# it, at the root of the build tree: build/release/ottla.
function(ottla_application name)
    cmake_parse_arguments(ARG "" "" "SOURCES;LINK" ${ARGN})
    add_executable(${name} ${ARG_SOURCES})
    target_include_directories(${name} PRIVATE ${CMAKE_SOURCE_DIR}/include ${CMAKE_SOURCE_DIR}/src
        ${CMAKE_BINARY_DIR}/generated)
    target_link_libraries(${name} PRIVATE ottla_flags fmt::fmt ${ARG_LINK})
    ottla_link_all(${name})
    target_compile_options(${name} PRIVATE -fno-exceptions)
    ottla_use_precompiled(${name} ottla_pch)
    add_dependencies(${name} ottla_generated)
    set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
endfunction()
