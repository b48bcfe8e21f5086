# The simulated twin: OBJECT libraries that unit tests use, the machines alone and what happens to them, and the
# program `ottla_sim` (see sim_main.cc).
add_library(ottla_machines OBJECT)
ottla_units(ottla_machines
    UNIT connection.cc file_content.cc machine.cc network.cc random.cc sim_disk.cc sim_file_system.cc sim_runtime.cc
        sim_object_store.cc sim_transport.cc world.cc)
add_library(ottla_simulator OBJECT)
ottla_units(ottla_simulator
    UNIT broker_node.cc chain_history.cc cluster_faults.cc cluster_mood.cc cluster_scenario.cc echo.cc echo_world.cc
        electable_history.cc group_client.cc group_history.cc groups_scenario.cc history.cc log_model.cc
        metadata_history.cc network_mood.cc overload_scenario.cc replica_history.cc scenarios.cc storage_checks.cc
        workload_consumer.cc workload_group.cc
    UNIT cluster_world.cc fencing_scenario.cc kafka_paced_broker.cc storage_damage.cc storage_driver.cc
        storage_hurt.cc storage_scenario.cc transactions_scenario.cc workload_admin.cc workload_calm.cc
        workload_operator.cc workload_producer.cc workload_unclean.cc
    UNIT quorum_scenario.cc storage_program.cc workload_chain.cc workload_reader.cc workload_vandal.cc
    UNIT storage_points.cc storage_world.cc
    UNIT workload_registry.cc workload_streams.cc
    UNIT tiered_history.cc replica_comparison.cc workload_expiry.cc
    UNIT balancer_watch.cc share_history.cc workload_move.cc workload_share.cc
    UNIT slow_disk_scenario.cc
    UNIT handover_scenario.cc
    UNIT departure_scenario.cc
    UNIT recovery_node.cc recovery_scenario.cc
    UNIT mirror_gateway.cc mirror_groups.cc mirror_scenario.cc mirror_sites.cc
    UNIT backup_scenario.cc backup_site.cc load_scenario.cc
    UNIT backup_days_scenario.cc
    UNIT transaction_model.cc
    UNIT workload_flood.cc workload_trash.cc
    UNIT workload_pacer.cc)
foreach(part ottla_machines ottla_simulator)
    target_include_directories(${part} PUBLIC ${CMAKE_SOURCE_DIR})
    add_dependencies(${part} ottla_generated)
    target_link_libraries(${part} PUBLIC ottla_flags fmt::fmt)
    target_compile_options(${part} PRIVATE -fno-exceptions)
    target_link_libraries(ottla_unit PRIVATE ${part})
endforeach()
target_compile_options(ottla_simulator PRIVATE ${OTTLA_COLD_FLAGS})
target_precompile_headers(ottla_machines REUSE_FROM ottla_pch)
ottla_reuse_precompiled(ottla_simulator ottla_protocol_pch TRUE)
target_link_libraries(ottla_machines PRIVATE PkgConfig::xxhash)

ottla_executable(ottla_sim sim_main.cc)
set_target_properties(ottla_sim PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
target_link_libraries(ottla_sim PRIVATE ottla_simulator ottla_machines)
ottla_link_all(ottla_sim)

ottla_tests(chain_history_test.cc crash_contract_test.cc determinism_test.cc electable_history_test.cc
    group_history_test.cc history_test.cc log_model_test.cc metadata_history_test.cc replica_history_test.cc
    sim_file_test.cc backup_collection_test.cc backup_cost_test.cc)

# Every scenario holds, and each planted bug (ottla/test_faults.h) is found where it can show: the
# first seed that does ends the test: for most of them below 30, for the rarest about 1,000.
function(ottla_holds seeds)
    foreach(scenario ${ARGN})
        add_test(NAME sim_${scenario} COMMAND ottla_sim --scenario ${scenario} --seeds ${seeds} --quiet)
        set_tests_properties(sim_${scenario} PROPERTIES LABELS sim TIMEOUT 1500)
    endforeach()
endfunction()
ottla_holds(600 storage)
ottla_holds(150 echo damage cluster groups transactions)
ottla_holds(60 quorum quorum-expiry quorum-groups quorum-share quorum-streams quorum-transactions fencing recovery)
ottla_holds(30 backup handover mirror overload slow-disk)
ottla_holds(5 load)
ottla_holds(3 backup-days)
ottla_holds(20 departure)
ottla_holds(15 quorum-balancer quorum-mixed quorum-queue quorum-registry quorum-tiering quorum-trash)
ottla_holds(5 points)
ottla_holds(3 transaction-points)
# `./dev test seeds` runs new ones; this proves that it tells every kind of failure.
add_test(NAME new_seeds COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/seeds_test.py)
set_tests_properties(new_seeds PROPERTIES LABELS tidy ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)

if(NOT OTTLA_PLANTED_BUGS)
    return()
endif()
function(ottla_finds_bugs scenario)
    foreach(bug ${ARGN})
        add_test(NAME sim_${scenario}_finds_${bug}
            COMMAND ottla_sim --scenario ${scenario} --bug ${bug} --seeds 3000 --must-fail --quiet)
        set_tests_properties(sim_${scenario}_finds_${bug} PROPERTIES LABELS sim TIMEOUT 1500)
    endforeach()
endfunction()
ottla_finds_bugs(cluster acknowledge-before-durable forget-last-journal-group accept-out-of-sequence
    move-drops-request overtake-queued-batch)
ottla_finds_bugs(quorum-streams assign-unreleased-task ignore-task-process commit-old-generation)
ottla_finds_bugs(quorum-registry append-schema-unfenced confirm-schema-early read-stale-schemas)
ottla_finds_bugs(quorum-trash undelete-worst-copy)
ottla_finds_bugs(departure move-trash-unsynced)
ottla_finds_bugs(quorum-expiry ignore-purges)
ottla_finds_bugs(quorum-tiering drop-before-copy-finished trust-timed-out-upload serve-unchecked-object
    ignore-later-remote-aborts)
ottla_finds_bugs(mirror mirror-aborted-records mirror-keeps-producers mirror-misses-silently mirror-misses-tombstones
    mirror-hides-findings mirror-offsets-early mirror-over-commits mirror-trims-protected mirror-trusts-leader
    mirror-without-comparison produce-to-mirror promote-behind promote-later-start
    mirror-ignores-siblings mirror-keeps-deleted-offsets promote-held-group)
ottla_finds_bugs(recovery delete-diverged-log roll-back-retention)
ottla_finds_bugs(backup backup-follows-loss delete-named-segments)
ottla_finds_bugs(backup-days commit-before-output thin-removed-records)
ottla_finds_bugs(groups tell-before-committed commit-old-generation)
ottla_finds_bugs(transactions admit-unasked)
ottla_finds_bugs(quorum acknowledge-before-durable accept-out-of-sequence unclean-elections
    fetch-before-sync ignore-divergence join-isr-early shrink-isr-unconfirmed
    vote-for-shorter-log vote-twice commit-without-majority ignore-metadata-divergence vote-before-durable
    elect-outside-isr restart-keeps-leader-epochs)
ottla_finds_bugs(quorum-share confirm-share-ack-early skip-share-state-holes release-other-members
    ignore-delivery-limit drop-dead-letter tell-before-committed)
ottla_finds_bugs(slow-disk commit-past-slow-member slow-disk-ignores-limits slow-disk-ignores-load
    slow-disk-without-backoff slow-disk-without-peers slow-disk-forgets-stalls slow-replica-stays-out
    stop-before-slow-replica)
ottla_finds_bugs(handover acknowledge-during-handover elect-before-handover hand-over-committed-only
    elect-new-address release-hold-early)
ottla_finds_bugs(load balancer-follows-swings)
ottla_finds_bugs(quorum-balancer repair-without-delay)
ottla_finds_bugs(quorum-mixed deliver-compacted-offsets wait-for-adding-replicas)
ottla_finds_bugs(quorum-queue deliver-before-due ignore-key-order)
ottla_finds_bugs(storage acknowledge-before-durable forget-last-journal-group accept-out-of-sequence
    replay-recycled-block trust-bytes-in-cache late-flush-undoes-truncation
    trust-direct-write-in-cache lost-write-is-corruption
    keep-producers-over-truncation keep-snapshots-over-truncation retry-failed-sync
    count-flushes-during-sync free-journal-before-names believe-sync-all sync-active-segment-only
    release-uncommitted-pieces share-before-name share-without-sync
    erase-needed-commits erase-needed-groups section-without-declarations
    relax-whole-group overwrite-pending-entries list-aborted-later
    forget-log-start swap-before-sync keep-segment-unchecked recreate-inherits
    forget-move-mark copy-ignores-truncation drop-journals-before-sweep
    trust-torn-direct-write journal-outruns-segment direct-write-before-name
    serve-stale-piece send-unsynced-unverified)
