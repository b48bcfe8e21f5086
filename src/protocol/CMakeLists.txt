# Structs, layout tables and the registry are written by generate.py; unchanged files keep their time,
# so a comment in a schema rebuilds nothing.
set(generated ${CMAKE_BINARY_DIR}/generated/protocol)
file(GLOB schemas CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/schema/*.msg)
file(GLOB generators CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/generator/*.py)
set(headers ${generated}/api_key.h ${generated}/all_messages.h)
foreach(schema ${schemas})
    get_filename_component(stem ${schema} NAME_WE)
    if(NOT stem STREQUAL "retired")
        list(APPEND headers ${generated}/${stem}.h)
    endif()
endforeach()
set(units ${generated}/registry.cc ${generated}/tables.cc)

add_custom_command(
    OUTPUT ${units}
    BYPRODUCTS ${headers}
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/generate.py --out ${generated}
    DEPENDS ${schemas} ${generators} ${CMAKE_CURRENT_SOURCE_DIR}/generate.py
    COMMENT "Generating the protocol"
    VERBATIM)
add_custom_target(ottla_protocol_generated DEPENDS ${units})
add_dependencies(ottla_generated ottla_protocol_generated)

ottla_module(protocol PROTOCOL
    UNIT api_table.cc codec.cc frame.cc from_json.cc inspect.cc json.cc message.cc metadata_frame.cc well_formed.cc
        wire.cc)
target_sources(ottla_protocol PRIVATE ${units})
