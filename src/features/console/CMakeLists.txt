ottla_module(console PROTOCOL COLD
    UNIT access.cc caller.cc calls.cc cluster_calls.cc console.cc logins.cc record_calls.cc
        change_log.cc produce_calls.cc record_filter.cc transaction_states.cc
        schema_calls.cc traffic_history.cc)

file(GLOB assets CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/assets/*)
set(embedded ${CMAKE_CURRENT_BINARY_DIR}/embedded_assets.cc)
add_custom_command(
    OUTPUT ${embedded}
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/embed.py ${embedded} ${assets}
    DEPENDS ${assets} ${CMAKE_CURRENT_SOURCE_DIR}/embed.py
    COMMENT "Embedding the console's files"
    VERBATIM)
target_sources(ottla_console PRIVATE ${embedded})
