# The folders from the ground up (tests/tidy/layers.py).
ottla_module(storage
    UNIT segment/active_segment.cc segment/atomic_file.cc segment/catalogue.cc segment/directory_sync.cc
        segment/file_names.cc segment/index_cache.cc segment/index_store.cc segment/leader_epochs.cc
        segment/offset_index.cc segment/open_files.cc segment/piece_check.cc segment/producer_budget.cc segment/producer_image.cc
        segment/producer_state.cc segment/segment.cc segment/segment_file.cc segment/segment_indexes.cc
        segment/segment_scan.cc segment/segment_source.cc segment/segment_sums.cc segment/time_index.cc
        segment/transaction_index.cc segment/trusted_bytes.cc
    UNIT journal/direct_group.cc journal/disk_room.cc journal/journal.cc journal/journal_files.cc
        journal/journal_format.cc journal/journal_replay.cc journal/pending_format.cc journal/pending_replay.cc
        journal/pending_file.cc disk/directory_context.cc disk/directory_space.cc disk/journal_admission.cc
        journal/chunk_pool.cc journal/early_copy.cc journal/shared_format.cc journal/shared_writer.cc
    UNIT journal/block_eraser.cc journal/journal_eraser.cc journal/journal_sizes.cc
    UNIT journal/backlog_detector.cc journal/commit_planner.cc journal/device_model.cc journal/log_shape.cc
    UNIT disk/offset_checkpoint.cc
        read/cold_read.cc read/log_damage.cc read/log_reader.cc read/read_cache.cc read/log_view.cc
        read/mapped_read.cc read/segment_reader.cc
        state/file_effects.cc state/flush_state.cc state/log_journal.cc state/log_state.cc
        state/log_sums.cc state/log_tail.cc state/producer_batches.cc state/producer_snapshots.cc state/segment_list.cc
    UNIT flush/catalogue_entry.cc flush/checkpointer.cc flush/direct_segment.cc flush/direct_writer.cc flush/flusher.cc
        flush/interim_snapshots.cc flush/log_flush.cc flush/log_folder.cc flush/log_lane.cc flush/segment_swap.cc
    UNIT log/log.cc log/log_erase.cc log/log_indexes.cc log/log_instance.cc log/log_search.cc log/log_truncate.cc
        log/local_start.cc log/producer_recovery.cc load/log_catalogue.cc load/log_load.cc
    UNIT load/folder_listing.cc load/gap_filler.cc load/load_plan.cc
    UNIT directory/interrupted_moves.cc
    UNIT directory/guard.cc directory/salvage.cc directory/stale_state.cc directory/torn_copy.cc
        directory/visible_catalogues.cc
    UNIT directory/kept_folder.cc
    UNIT move/log_move.cc move/log_moves.cc move/move_count.cc
        upkeep/retention.cc upkeep/retention_worker.cc upkeep/scrubber.cc upkeep/segment_access.cc
    UNIT upkeep/batch_filter.cc upkeep/cleaner_lease.cc upkeep/cleaner_pool.cc upkeep/cleaning.cc upkeep/cleaning_plan.cc
        upkeep/log_cleaner.cc upkeep/offset_map.cc
    UNIT directory/close_directories.cc directory/direct_check.cc directory/directory_sums.cc
        directory/known_logs.cc directory/log_directory.cc directory/log_remover.cc directory/log_store.cc
        directory/meta_properties.cc directory/shard_directory.cc
    UNIT directory/directory_catalogues.cc directory/directory_state.cc directory/found_logs.cc
        directory/leftover_folders.cc directory/replayed_journals.cc
    UNIT directory/journaled_log.cc directory/log_replay.cc directory/recovery.cc directory/replay_plan.cc
        directory/replayed_file.cc)
