# Structs, layout tables and the registry are written by generate.py; unchanged files keep their time,
# so a comment in a schema rebuilds nothing.
find_package(Python3 3.11 REQUIRED COMPONENTS Interpreter)
set(generated ${CMAKE_BINARY_DIR}/generated/protocol)
file(GLOB schemas CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/schema/*.msg)
file(GLOB generators CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/generator/*.py)
set(headers ${generated}/api_key.h)
foreach(schema ${schemas})
    get_filename_component(stem ${schema} NAME_WE)
    if(NOT stem STREQUAL "retired")
        list(APPEND headers ${generated}/${stem}.h)
    endif()
endforeach()
set(units ${generated}/registry.cc)
foreach(index RANGE 14)
    string(LENGTH ${index} digits)
    if(digits EQUAL 1)
        set(index 0${index})
    endif()
    list(APPEND units ${generated}/tables_${index}.cc)
endforeach()

add_custom_command(
    OUTPUT ${units}
    BYPRODUCTS ${headers}
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/generate.py --out ${generated}
    DEPENDS ${schemas} ${generators} ${CMAKE_CURRENT_SOURCE_DIR}/generate.py
    COMMENT "Generating the protocol"
    VERBATIM)
add_custom_target(ottla_protocol_generated DEPENDS ${units})
add_dependencies(ottla_generated ottla_protocol_generated)

ottla_module(protocol
    SOURCES api_table.cc codec.cc frame.cc inspect.cc json.cc message.cc metadata_frame.cc well_formed.cc wire.cc
        ${units})
