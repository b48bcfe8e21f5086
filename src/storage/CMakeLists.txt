# Rooms, each on those above it (tests/tidy/layers.py).
ottla_module(storage
    UNIT directory/close_directories.cc directory/direct_check.cc directory/directory_sums.cc directory/found_logs.cc
        directory/interrupted_moves.cc directory/known_logs.cc directory/log_directory.cc directory/meta_properties.cc
        directory/recovery.cc directory/recovery_apply.cc directory/replayed_file.cc journal/direct_group.cc
        journal/disk_room.cc journal/journal_format.cc log/file_effects.cc log/flush_state.cc log/log_tail.cc
        log/producer_snapshots.cc log/segment_list.cc log/segment_swap.cc segment/atomic_file.cc segment/catalogue.cc
        segment/file_names.cc segment/index_cache.cc segment/leader_epochs.cc segment/offset_index.cc
        segment/open_files.cc segment/piece_check.cc segment/producer_budget.cc segment/producer_image.cc
        segment/producer_state.cc
        segment/segment.cc segment/segment_entry.cc segment/segment_scan.cc segment/time_index.cc
        segment/transaction_index.cc upkeep/batch_filter.cc upkeep/cleaning_plan.cc upkeep/offset_map.cc upkeep/retention.cc
    UNIT journal/journal.cc journal/journal_files.cc journal/journal_replay.cc log/checkpointer.cc log/cold_read.cc
        log/direct_segment.cc log/direct_writer.cc log/directory_space.cc log/flusher.cc log/log.cc log/log_catalogue.cc
        log/log_damage.cc log/log_erase.cc log/log_flush.cc log/log_folder.cc log/log_indexes.cc log/log_journal.cc
        log/interim_snapshots.cc
        log/log_lane.cc log/log_load.cc log/log_move.cc log/log_parts.cc log/log_producers.cc log/log_read.cc
        log/log_role.cc log/log_search.cc log/log_store.cc log/log_sums.cc log/log_truncate.cc log/move_count.cc
        log/offset_checkpoint.cc log/producer_recovery.cc log/read_ahead.cc log/segment_reader.cc log/shard_directory.cc
        segment/segment_sums.cc upkeep/log_cleaner.cc upkeep/retention_worker.cc upkeep/scrubber.cc upkeep/workers.cc)
