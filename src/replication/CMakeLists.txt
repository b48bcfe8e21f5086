ottla_module(replication PROTOCOL
    UNIT admissions.cc partition.cc partition_follower.cc partition_metadata.cc partition_read.cc repair.cc
        empty_batches.cc last_batch.cc leader_check.cc remote_gap.cc replica_set.cc waiters.cc
    UNIT handover_holds.cc)
