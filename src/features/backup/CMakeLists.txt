ottla_module(backup PROTOCOL COLD
    UNIT backup.cc backup_status.cc collector.cc led_partitions.cc ownership.cc partition_copier.cc point_writer.cc
        clone_guard.cc forgotten_segments.cc segment_audit.cc tail_copier.cc
        copy_rounds.cc uploader.cc wake_signal.cc)
