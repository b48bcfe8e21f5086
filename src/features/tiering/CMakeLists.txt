ottla_module(tiering PROTOCOL
    UNIT state/decisions.cc state/remote_log.cc remote_metadata.cc remote_quota.cc status.cc tiering.cc
    UNIT write/deleted_topics.cc write/store_writer.cc write/tiered_replicas.cc
    UNIT read/pending_reads.cc read/range_cache.cc read/remote_reader.cc read/remote_source.cc read/replica_starter.cc)
