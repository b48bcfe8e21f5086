# The simulated twin: OBJECT libraries that unit tests use, the machines alone and what happens to them, and the
# program `ottla_sim` (see sim_main.cc).
add_library(ottla_machines OBJECT)
ottla_units(ottla_machines
    UNIT connection.cc file_content.cc machine.cc network.cc random.cc sim_disk.cc sim_file_system.cc sim_runtime.cc
        sim_transport.cc world.cc)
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
    UNIT workload_streams.cc
    UNIT replica_comparison.cc workload_expiry.cc
    UNIT share_history.cc workload_share.cc
    UNIT transaction_model.cc
    UNIT workload_flood.cc
    UNIT workload_pacer.cc)
foreach(part ottla_machines ottla_simulator)
    target_include_directories(${part} PUBLIC ${CMAKE_SOURCE_DIR})
    add_dependencies(${part} ottla_generated)
    target_link_libraries(${part} PUBLIC ottla_flags fmt::fmt)
    target_compile_options(${part} PRIVATE -fno-exceptions)
    target_precompile_headers(${part} REUSE_FROM ottla_pch)
    target_link_libraries(ottla_unit PRIVATE ${part})
endforeach()
target_link_libraries(ottla_machines PRIVATE PkgConfig::xxhash)

ottla_executable(ottla_sim sim_main.cc)
set_target_properties(ottla_sim PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
target_link_libraries(ottla_sim PRIVATE ottla_simulator ottla_machines)
ottla_link_all(ottla_sim)

ottla_tests(chain_history_test.cc crash_contract_test.cc determinism_test.cc electable_history_test.cc
    group_history_test.cc history_test.cc log_model_test.cc metadata_history_test.cc replica_history_test.cc
    sim_file_test.cc)

# Every scenario holds, and each planted bug (ottla/test_faults.h) is found where it can show: the
# first seed that does ends the test: for most of them below 30, for the worst 619 as things are.
add_test(NAME sim COMMAND ottla_sim --seeds 150 --quiet)
add_test(NAME sim_storage COMMAND ottla_sim --scenario storage --seeds 151..600 --quiet)
add_test(NAME sim_points COMMAND ottla_sim --scenario points --seeds 5 --quiet)
add_test(NAME sim_transaction_points COMMAND ottla_sim --scenario transaction-points --seeds 3 --quiet)
set_tests_properties(sim sim_storage sim_points sim_transaction_points PROPERTIES LABELS sim TIMEOUT 1500)
foreach(scenario quorum quorum-expiry quorum-groups quorum-share quorum-streams quorum-transactions fencing)
    add_test(NAME sim_${scenario} COMMAND ottla_sim --scenario ${scenario} --seeds 60 --quiet)
    set_tests_properties(sim_${scenario} PROPERTIES LABELS sim TIMEOUT 1500)
endforeach()
add_test(NAME sim_overload COMMAND ottla_sim --scenario overload --seeds 30 --quiet)
set_tests_properties(sim_overload PROPERTIES LABELS sim TIMEOUT 1500)
# `./dev test seeds` runs new ones; this proves that it tells every kind of failure.
add_test(NAME new_seeds COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/seeds_test.py)
set_tests_properties(new_seeds PROPERTIES LABELS tidy ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
function(ottla_finds_bugs scenario)
    foreach(bug ${ARGN})
        add_test(NAME sim_${scenario}_finds_${bug}
            COMMAND ottla_sim --scenario ${scenario} --bug ${bug} --seeds 1000 --must-fail --quiet)
        set_tests_properties(sim_${scenario}_finds_${bug} PROPERTIES LABELS sim TIMEOUT 1500)
    endforeach()
endfunction()
ottla_finds_bugs(cluster acknowledge-before-durable forget-last-journal-group accept-out-of-sequence
    move-drops-request)
ottla_finds_bugs(quorum-streams assign-unreleased-task ignore-task-process commit-old-generation)
ottla_finds_bugs(quorum-expiry ignore-purges)
ottla_finds_bugs(groups tell-before-committed commit-old-generation)
ottla_finds_bugs(transactions admit-unasked)
ottla_finds_bugs(quorum acknowledge-before-durable accept-out-of-sequence unclean-elections
    fetch-before-sync ignore-divergence join-isr-early shrink-isr-unconfirmed
    vote-for-shorter-log vote-twice commit-without-majority ignore-metadata-divergence vote-before-durable
    elect-outside-isr restart-keeps-leader-epochs)
ottla_finds_bugs(quorum-share confirm-share-ack-early skip-share-state-holes release-other-members
    ignore-delivery-limit drop-dead-letter tell-before-committed)
ottla_finds_bugs(storage acknowledge-before-durable forget-last-journal-group accept-out-of-sequence
    replay-recycled-block trust-bytes-in-cache late-flush-undoes-truncation
    count-unwritten-rest keep-part-over-truncation
    keep-producers-over-truncation keep-snapshots-over-truncation retry-failed-sync
    count-flushes-during-sync free-journal-before-names believe-sync-all sync-active-segment-only
    forget-log-start swap-before-sync recreate-inherits
    relax-whole-group list-aborted-later forget-reserved-tail
    forget-move-mark copy-ignores-truncation drop-journals-before-sweep
    trust-torn-direct-write journal-outruns-segment direct-write-before-name
    keep-verified-range)

# Seeds that found a bug of ours, under its name. A change of timing makes another run of a seed: where the bug can be
# told without the simulator, it has a unit test instead.
function(ottla_found_by scenario seed name)
    add_test(NAME sim_${name} COMMAND ottla_sim --scenario ${scenario} --seed ${seed} --quiet)
    set_tests_properties(sim_${name} PROPERTIES LABELS sim)
endfunction()
ottla_found_by(damage 1200006680 a-batch-with-a-lowered-epoch-does-not-rewrite-the-epochs)
ottla_found_by(damage 1200012829 an-epoch-cannot-begin-inside-a-batch)
ottla_found_by(damage 1300018042 a-raised-epoch-at-the-end-of-a-segment-is-found)
ottla_found_by(damage 1300023045 epochs-come-from-the-batches-when-the-catalogue-is-damaged)
ottla_found_by(damage 1300027323 a-damaged-length-hides-no-sound-batch)
ottla_found_by(damage 1500002132 epochs-come-from-the-batches-when-the-sums-are-damaged)
ottla_found_by(storage 1300002907 a-transaction-whose-marker-was-skipped-does-not-stay-open)
ottla_found_by(damage 1600002867 retention-may-move-the-start-of-a-log-that-starts-over)
ottla_found_by(damage 1600005087 a-batch-with-a-lowered-epoch-is-not-served)
ottla_found_by(quorum 1600000195 a-log-that-started-over-expects-no-old-sequence)
ottla_found_by(quorum 1600000171 a-change-of-min-isr-leaves-no-partition-offline)
ottla_found_by(quorum-groups 1600000393 a-stop-before-joining-keeps-the-checkpoints)
ottla_found_by(storage 17974942209 the-checker-knows-the-last-stable-offset)
ottla_found_by(cluster 1800005566 a-start-ends-when-the-metadata-log-fails)
ottla_found_by(storage 1800069601 the-snapshot-of-a-move-does-not-outlive-a-truncation)
ottla_found_by(storage 2000024320 a-segment-stays-until-the-roll-behind-it-is-durable)
ottla_found_by(storage 2200013444 a-preallocated-segment-is-not-trimmed-before-its-truncation-is-durable)
ottla_found_by(storage 2300068587 states-that-differ-below-the-start-read-alike)
ottla_found_by(quorum-transactions 2400001092 a-quorum-stays-static-while-a-founder-has-no-log)
ottla_found_by(damage 2500012438 a-flipped-epoch-between-two-known-ones-is-damage)
ottla_found_by(damage 2600004664 a-batch-between-damage-and-preallocated-room-is-served)
ottla_found_by(damage 2700001006 a-damaged-last-batch-keeps-its-leader-epoch)
ottla_found_by(damage 2800015702 damaged-sums-do-not-delete-the-newer-copy-of-a-moved-log)
ottla_found_by(damage 3300006671 the-recovery-point-does-not-pass-a-segment-with-old-indexes)
ottla_found_by(damage 3300015843 a-segment-that-waited-for-a-truncation-is-trimmed)
ottla_found_by(damage 3400005923 a-log-start-is-not-left-to-a-file-without-a-checksum)
ottla_found_by(damage 3742525103 a-raised-epoch-before-a-replayed-truncation-is-found)
ottla_found_by(storage 17982033719 a-start-finds-no-zeros-in-an-emptied-preallocated-segment)
ottla_found_by(storage 1179 a-read-may-fail-in-the-directory-that-its-log-has-left)
ottla_found_by(storage 3727 an-epoch-file-is-not-renamed-after-a-failed-sync)
ottla_found_by(storage 4842 indexes-that-a-start-rebuilt-match-their-checksums)
ottla_found_by(quorum-groups 93000000989 compaction-keeps-the-start-of-a-leader-epoch)
ottla_found_by(storage 97000047331 a-truncation-under-a-reader-is-no-corruption)
ottla_found_by(storage 99000021581 a-cut-in-a-later-segment-keeps-a-journaled-block)
ottla_found_by(quorum-transactions 36939537981 a-late-registration-does-not-displace-a-new-process)
ottla_found_by(points 16721858124 an-emptied-index-stays-empty-after-a-failed-sync)
ottla_found_by(storage 6430932181 reserved-room-stays-away-after-a-failed-sync)
ottla_found_by(transactions 3500000213 a-late-record-may-come-before-its-marker-on-one-node)
ottla_found_by(quorum-transactions 27 a-lone-damaged-leader-gives-way-to-an-eligible-replica)
ottla_found_by(quorum-transactions 3720000294 a-replica-that-comes-back-goes-to-its-old-directory)
ottla_found_by(quorum-transactions 3740000105 a-founder-with-a-new-disk-starts-again-while-it-copies)
ottla_found_by(quorum 3740001550 a-start-publishes-a-snapshot-that-has-everything)
ottla_found_by(damage 8044552979 epochs-come-from-the-batches-when-the-shutdown-file-is-damaged)
ottla_found_by(quorum 3860031602 a-directory-fails-while-the-controller-changes)
ottla_found_by(quorum-transactions 3881020188 a-follower-that-diverged-learns-the-log-start)
ottla_found_by(quorum-groups 3890010709 an-eligible-replica-does-not-bring-deleted-records-back)
ottla_found_by(quorum-groups 3890020423 an-old-report-does-not-bring-deleted-records-back)
ottla_found_by(quorum 3900011768 a-deposed-leader-commits-nothing-by-a-lowered-min-isr)
ottla_found_by(quorum 64 a-log-that-starts-over-commits-nothing-meanwhile)
ottla_found_by(quorum 289 a-new-replica-does-not-bring-deleted-records-back)
ottla_found_by(quorum-groups 176 diverged-records-below-the-log-start-are-never-committed)
ottla_found_by(quorum-transactions 189 a-deposed-coordinator-tells-no-stable-offsets)
ottla_found_by(quorum-transactions 61200000542 a-deposed-coordinator-fails-no-producer)
ottla_found_by(quorum 7000000070 a-member-need-not-hold-deleted-records)
ottla_found_by(quorum-streams 33944200651 a-controller-that-awaits-its-rebuild-lets-others-start)
ottla_found_by(quorum 5016 a-topic-may-be-created-on-a-disk-that-is-already-lost)
ottla_found_by(quorum-expiry 5001 a-high-watermark-may-lie-in-a-compacted-gap)
ottla_found_by(quorum-expiry 5044 a-follower-reports-a-start-that-its-retention-moved)
