ottla_module(console PROTOCOL COLD
    UNIT access.cc caller.cc calls.cc cluster_calls.cc console.cc logins.cc record_calls.cc
        append_check.cc change_log.cc produce_calls.cc record_filter.cc transaction_states.cc
        schema_calls.cc recent_rates.cc traffic_history.cc
    UNIT command_calls.cc history_calls.cc queue_calls.cc user_client.cc
        history/cluster_events.cc history/event_log.cc history/fault_watcher.cc history/history_file.cc
        history/history_store.cc history/node_sampler.cc history/recorder.cc history/time_series.cc
    UNIT filtered_calls.cc preview_calls.cc)

file(GLOB assets CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/assets/*)
list(APPEND assets ${CHART_JS})
set(embedded ${CMAKE_CURRENT_BINARY_DIR}/embedded_assets.cc)
add_custom_command(
    OUTPUT ${embedded}
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/embed.py ${embedded} ${assets}
    DEPENDS ${assets} ${CMAKE_CURRENT_SOURCE_DIR}/embed.py
    COMMENT "Embedding the console's files"
    VERBATIM)
target_sources(ottla_console PRIVATE ${embedded})
# Chart.js is longer than the literals that the standard guarantees.
set_source_files_properties(${embedded} PROPERTIES COMPILE_OPTIONS -Wno-overlength-strings)
