# The commands are modules, so that tests link them; main.cc alone makes the program.
if(TARGET yaml-cpp::yaml-cpp)
    set(OTTLA_YAML yaml-cpp::yaml-cpp)
else()
    set(OTTLA_YAML yaml-cpp)
endif()
ottla_module(app PROTOCOL COLD
    UNIT cli/consume_command.cc cli/consume_loop.cc cli/consume_share.cc cli/line_reader.cc
        cli/produce_command.cc cli/produce_loop.cc cli/record_text.cc common/output.cc common/spelling.cc
        common/standard_streams.cc common/text_file.cc daemon/log_floods.cc kafka_tools/kafka_console.cc
        common/json_view.cc kafka_tools/java_formats.cc
        kafka_tools/kafka_consumer_perf.cc kafka_tools/kafka_producer_perf.cc)
# The users of yaml-cpp and spdlog.
ottla_module(app_libraries EXCEPTIONS COLD
    UNIT common/yaml.cc daemon/console_log.cc daemon/log_queue.cc
    LINK ${OTTLA_YAML} ${OTTLA_SPDLOG})
# The simulator restores clusters too, so this is linked like the broker's modules.
ottla_module(restore PROTOCOL COLD
    UNIT restore/group_positions.cc restore/log_writer.cc restore/restore_context.cc restore/restore_directories.cc
        restore/restore_logs.cc restore/restore_node.cc restore/restore_plan.cc restore/schema_ids.cc
    UNIT restore/batch_lookup.cc restore/later_segments.cc restore/point_reader.cc
        restore/read_backup.cc restore/store_index.cc
    UNIT restore/held_positions.cc restore/later_records.cc restore/newest_rights.cc restore/rights.cc
    UNIT restore/running_brokers.cc restore/store_takeover.cc)
ottla_module(app_commands PROTOCOL COLD
    UNIT cli/acl_changes.cc cli/acl_command.cc cli/acl_words.cc cli/apply_command.cc cli/apply_file.cc
        cli/audit_command.cc cli/cli.cc cli/client_file.cc cli/cluster_command.cc
        cli/completion.cc cli/config_changes.cc cli/config_check.cc cli/config_command.cc cli/copy_meter.cc
        cli/date_time.cc cli/diagnosis.cc cli/doctor_checks.cc cli/doctor_command.cc cli/feature_command.cc
        cli/feature_levels.cc cli/findings.cc cli/group_command.cc cli/group_view.cc cli/help.cc cli/inspect_command.cc
        cli/log_ranges.cc cli/migrate_command.cc cli/move_progress.cc cli/moving.cc cli/offset_reset.cc
        cli/partition_states.cc cli/profiles.cc cli/property_rules.cc cli/quorum_command.cc cli/quota_command.cc
        cli/quota_words.cc cli/repeated_notices.cc cli/requests.cc cli/retention_change.cc cli/storage_command.cc
        cli/take_survey.cc cli/token_command.cc cli/topic_command.cc cli/topic_moves.cc cli/topic_replicate.cc cli/topics.cc cli/txn_command.cc
        cli/user_command.cc
    UNIT cli/mirror_command.cc daemon/mirror_registry.cc daemon/mirror_sources.cc
    UNIT cli/balancer_commands.cc cli/broker_command.cc cli/departure_report.cc cli/drain_directory.cc
    UNIT cli/client_command.cc cli/redrive.cc cli/topic_trash.cc
    UNIT cli/apply_schemas.cc cli/record_schemas.cc cli/registry_connection.cc cli/schema_command.cc cli/schema_file.cc
    UNIT kafka_tools/client_properties.cc kafka_tools/group_tables.cc kafka_tools/internal_topic_choice.cc
        kafka_tools/kafka_acls.cc kafka_tools/kafka_client_metrics.cc kafka_tools/kafka_configs.cc
        kafka_tools/kafka_consumer_groups.cc kafka_tools/kafka_coordinator_tools.cc
        kafka_tools/kafka_delegation_tokens.cc kafka_tools/kafka_features.cc kafka_tools/kafka_metadata_quorum.cc
        kafka_tools/kafka_partition_tools.cc kafka_tools/kafka_probes.cc kafka_tools/kafka_reassign_partitions.cc
        kafka_tools/kafka_storage.cc kafka_tools/kafka_tools.cc kafka_tools/kafka_topics.cc
        kafka_tools/kafka_user_configs.cc kafka_tools/offset_csv.cc kafka_tools/offset_file.cc
        kafka_tools/partition_file.cc
    UNIT common/arguments.cc common/config_providers.cc common/configuration.cc common/core_dumps.cc
        common/environment.cc common/error_text.cc common/java_exception.cc common/java_web_options.cc
        common/mounted_secrets.cc common/setting_entries.cc common/setting_warnings.cc daemon/backend_options.cc
        daemon/machine_name.cc daemon/node_configuration.cc daemon/service_manager.cc daemon/start_command.cc
        daemon/aws_auth.cc daemon/object_stores.cc
        inspect/batches.cc inspect/catalogue.cc inspect/file_kind.cc inspect/file_source.cc inspect/indexes.cc
        inspect/journal.cc inspect/metadata.cc inspect/printers.cc inspect/producer_snapshot.cc inspect/report.cc
        inspect/segment.cc inspect/source.cc inspect/sums.cc inspect/text_files.cc
    UNIT restore/list_points.cc restore/orphans_command.cc restore/restore_command.cc restore/restore_report.cc
    UNIT restore/recover_command.cc
    UNIT sandbox/conditions.cc sandbox/folder.cc sandbox/lines.cc sandbox/operation.cc sandbox/options.cc
        sandbox/probes.cc sandbox/sandbox_command.cc sandbox/supervisor.cc
    UNIT container/credentials.cc container/data_directory.cc container/data_owner.cc container/image.cc
        container/listeners.cc container/this_container.cc container/variables.cc container/zookeeper_mode.cc)

ottla_executable(ottla main.cc)
set_target_properties(ottla PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
ottla_link_all(ottla)
target_link_libraries(ottla PRIVATE ottla_app ottla_app_commands ottla_app_libraries)
if(OTTLA_STATIC AND OTTLA_HAS_STATIC_RUNTIME)
    target_link_options(ottla PRIVATE -static-libstdc++)
    target_sources(ottla PRIVATE arc4random.cc)
endif()
# The names under which it is Kafka's own tools come from the program's table of them.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS kafka_tools/kafka_tools.cc)
file(READ kafka_tools/kafka_tools.cc source)
string(REGEX MATCHALL "KafkaTool{[ \n]*\"[a-z-]+" tools "${source}")
list(TRANSFORM tools REPLACE ".*\"" "")
set_property(GLOBAL PROPERTY OTTLA_KAFKA_TOOLS ${tools})
foreach(tool ${tools})
    add_custom_command(TARGET ottla POST_BUILD
        COMMAND ${CMAKE_COMMAND} -E create_symlink ottla $<TARGET_FILE_DIR:ottla>/${tool})
endforeach()
