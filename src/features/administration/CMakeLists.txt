ottla_module(administration PROTOCOL COLD
    UNIT administration.cc configs.cc controller_apis.cc controllers.cc describe_topics.cc failover.cc
        find_coordinator.cc metadata.cc
    UNIT access.cc alter_configs.cc apis.cc cluster.cc delete_records.cc log_dirs.cc loggers.cc partitions.cc quotas.cc
        clients.cc tokens.cc topics.cc begin_move.cc)
