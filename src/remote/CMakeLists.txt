ottla_module(remote PROTOCOL
    UNIT format/metadata_events.cc format/segment_objects.cc
)
ottla_module(remote_store
    UNIT store/credential_chain.cc store/credential_formats.cc store/s3_responses.cc store/s3_signature.cc
        store/s3_store.cc store/store_config.cc store/xml.cc
    LINK EXPAT::EXPAT)
ottla_module(remote_backup PROTOCOL COLD
    UNIT backup/backup_revisions.cc backup/backup_store.cc backup/heads.cc backup/layout.cc backup/log_copy.cc backup/orphans.cc
        backup/packs.cc backup/point_history.cc backup/point_merge.cc backup/repeated_commits.cc backup/restore_point.cc
        backup/metadata_changes.cc backup/restore_progress.cc backup/roll_call.cc backup/saved_metadata.cc
        backup/coverage.cc backup/log_tail.cc backup/offset_barrier.cc backup/part_lists.cc
    UNIT backup/findings.cc backup/later_backups.cc backup/log_ends.cc
        backup/removal_history.cc backup/topic_policies.cc)
