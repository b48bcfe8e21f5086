ottla_module(administration
    SOURCES access.cc alter_configs.cc cluster.cc configs.cc controllers.cc delete_records.cc describe_topics.cc
        failover.cc find_coordinator.cc log_dirs.cc loggers.cc metadata.cc partitions.cc quotas.cc tokens.cc
        topics.cc)
