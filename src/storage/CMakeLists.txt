# Rooms, each on those above it (tests/tidy/layers.py).
ottla_module(storage
    UNIT directory/close_directories.cc directory/direct_check.cc directory/directory_sums.cc directory/found_logs.cc
        directory/interrupted_moves.cc directory/known_logs.cc directory/log_directory.cc directory/meta_properties.cc
        directory/recovery.cc directory/recovery_apply.cc directory/replayed_file.cc journal/direct_group.cc
        journal/disk_room.cc journal/journal_format.cc state/file_effects.cc state/flush_state.cc state/log_tail.cc
        state/producer_snapshots.cc state/segment_list.cc flush/segment_swap.cc segment/atomic_file.cc segment/catalogue.cc
        segment/file_names.cc segment/index_cache.cc segment/leader_epochs.cc segment/offset_index.cc
        segment/open_files.cc segment/piece_check.cc segment/producer_budget.cc segment/producer_image.cc
        segment/producer_state.cc
        segment/segment.cc segment/segment_entry.cc segment/segment_scan.cc segment/time_index.cc
        segment/transaction_index.cc upkeep/batch_filter.cc upkeep/cleaning_plan.cc upkeep/offset_map.cc upkeep/retention.cc
    UNIT journal/journal.cc journal/journal_files.cc journal/journal_replay.cc flush/checkpointer.cc read/cold_read.cc
        flush/direct_segment.cc flush/direct_writer.cc disk/directory_space.cc flush/flusher.cc log/log.cc load/log_catalogue.cc
        read/log_damage.cc log/log_erase.cc flush/log_flush.cc flush/log_folder.cc log/log_indexes.cc state/log_journal.cc
        flush/interim_snapshots.cc
        flush/log_lane.cc load/log_load.cc move/log_move.cc log/log_parts.cc log/log_producers.cc log/log_read.cc
        log/log_role.cc log/log_search.cc directory/log_store.cc state/log_sums.cc log/log_truncate.cc move/move_count.cc
        disk/offset_checkpoint.cc log/producer_recovery.cc read/read_ahead.cc read/segment_reader.cc directory/shard_directory.cc
        segment/segment_sums.cc upkeep/log_cleaner.cc upkeep/retention_worker.cc upkeep/scrubber.cc upkeep/workers.cc)
