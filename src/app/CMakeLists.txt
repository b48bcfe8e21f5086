# The commands are a module, so that tests link them; main.cc alone makes the program.
if(TARGET yaml-cpp::yaml-cpp)
    set(OTTLA_YAML yaml-cpp::yaml-cpp)
else()
    set(OTTLA_YAML yaml-cpp)
endif()
ottla_module(app
    SOURCES acl_command.cc acl_words.cc arguments.cc audit_command.cc broker_command.cc cli.cc client_file.cc cluster_checks.cc cluster_command.cc config_changes.cc config_command.cc config_providers.cc configuration.cc console_log.cc consume_command.cc date_time.cc
        group_command.cc group_view.cc inspect_command.cc kafka_acls.cc kafka_configs.cc kafka_consumer_groups.cc kafka_probes.cc kafka_tools.cc
        kafka_topics.cc kafka_user_configs.cc log_floods.cc machine_name.cc mounted_secrets.cc moving.cc offset_csv.cc offset_reset.cc output.cc placement.cc produce_command.cc quorum_command.cc quota_command.cc standard_streams.cc
        start_command.cc storage_command.cc text_file.cc topic_command.cc topic_moves.cc topics.cc txn_command.cc user_command.cc yaml.cc
        environment.cc java_web_options.cc setting_warnings.cc
        core_dumps.cc kafka_delegation_tokens.cc token_command.cc
        inspect/batches.cc inspect/catalogue.cc inspect/file_kind.cc inspect/file_source.cc inspect/indexes.cc inspect/journal.cc
        inspect/metadata.cc inspect/printers.cc inspect/producer_snapshot.cc inspect/report.cc inspect/segment.cc inspect/sums.cc
        inspect/source.cc inspect/text_files.cc
    LINK ${OTTLA_YAML} spdlog::spdlog)

ottla_application(ottla SOURCES main.cc)
target_link_libraries(ottla PRIVATE ottla_app)
target_compile_definitions(ottla PRIVATE OTTLA_VERSION="${PROJECT_VERSION}")
# The names under which it is Kafka's own tools.
foreach(tool kafka-acls kafka-delegation-tokens kafka-topics kafka-configs kafka-consumer-groups kafka-broker-api-versions kafka-cluster)
    add_custom_command(TARGET ottla POST_BUILD
        COMMAND ${CMAKE_COMMAND} -E create_symlink ottla $<TARGET_FILE_DIR:ottla>/${tool})
endforeach()
