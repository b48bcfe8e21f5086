# Beside the rooms of src/storage.
ottla_tests(directory/meta_properties_test.cc directory/recovery_test.cc journal/disk_room_test.cc
    journal/journal_files_test.cc journal/journal_format_test.cc log/damage_test.cc log/log_ends_test.cc
    log/log_role_test.cc log/log_soak_test.cc log/log_store_test.cc)
ottla_tests(directory/replayed_file_test.cc directory/restart_damage_test.cc directory/restart_test.cc
    log/flush_state_test.cc log/offset_checkpoint_test.cc log/transactions_test.cc segment/catalogue_test.cc
    segment/crc_walk_test.cc segment/formats_test.cc segment/leader_epochs_test.cc)
ottla_tests(directory/start_test.cc log/crash_test.cc log/disk_full_test.cc log/log_test.cc
    segment/index_cache_test.cc segment/open_files_test.cc segment/segment_test.cc)
ottla_tests(log/log_flush_test.cc segment/producer_state_test.cc segment/transaction_index_test.cc
    upkeep/cleaner_reads_test.cc upkeep/log_cleaner_test.cc upkeep/retention_test.cc
    upkeep/retention_worker_test.cc upkeep/scrubber_test.cc)
ottla_tests(log/log_move_crash_test.cc log/log_move_test.cc log/log_move_trouble_test.cc)
ottla_tests(upkeep/cleaning_test.cc)
ottla_tests(log/preallocate_test.cc log/trouble_test.cc log/direct_write_test.cc log/fetch_reads_test.cc
    log/flush_pacing_test.cc journal/commit_delay_test.cc journal/journal_memory_test.cc)
ottla_tests(log/resource_limits_test.cc read/log_reader_test.cc upkeep/scrub_during_swap_test.cc)
