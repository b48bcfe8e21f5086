# Beside the rooms of src/storage.
ottla_tests(directory/meta_properties_test.cc directory/recovery_test.cc journal/disk_room_test.cc
    journal/journal_files_test.cc journal/journal_format_test.cc read/damage_test.cc state/log_ends_test.cc
    log/log_role_test.cc log/log_soak_test.cc directory/log_store_test.cc)
ottla_tests(directory/guard_test.cc)
ottla_tests(directory/replayed_file_test.cc directory/restart_damage_test.cc directory/restart_test.cc
    state/flush_state_test.cc disk/offset_checkpoint_test.cc log/transactions_test.cc segment/catalogue_test.cc
    segment/crc_walk_test.cc segment/formats_test.cc segment/leader_epochs_test.cc directory/replay_sync_test.cc
    segment/directory_sync_test.cc)
ottla_tests(directory/start_test.cc log/crash_test.cc disk/disk_full_test.cc log/log_test.cc
    segment/index_cache_test.cc segment/open_files_test.cc segment/segment_test.cc)
ottla_tests(flush/log_flush_test.cc segment/producer_state_test.cc segment/transaction_index_test.cc
    upkeep/cleaner_reads_test.cc upkeep/log_cleaner_test.cc upkeep/retention_test.cc
    upkeep/retention_worker_test.cc upkeep/scrubber_test.cc)
ottla_tests(move/log_move_crash_test.cc move/log_move_test.cc move/log_move_trouble_test.cc)
ottla_tests(upkeep/cleaning_test.cc)
ottla_tests(upkeep/cleaner_pool_test.cc upkeep/kept_segments_test.cc)
ottla_tests(flush/preallocate_test.cc log/trouble_test.cc flush/direct_write_test.cc read/fetch_reads_test.cc
    flush/flush_pacing_test.cc journal/follower_pause_test.cc journal/journal_memory_test.cc)
ottla_tests(log/resource_limits_test.cc upkeep/scrub_during_swap_test.cc)
ottla_tests(log/local_start_test.cc journal/pending_file_test.cc disk/journal_admission_test.cc)
ottla_tests(directory/kept_folder_test.cc journal/shared_commit_test.cc journal/routes_test.cc)
ottla_tests(journal/commit_planner_test.cc)
ottla_tests(journal/journal_eraser_test.cc journal/journal_sizes_test.cc)
ottla_tests(journal/log_shape_test.cc directory/journaled_log_test.cc log/reshape_test.cc read/fetch_route_test.cc)
ottla_tests(load/load_plan_test.cc load/missing_records_test.cc)
