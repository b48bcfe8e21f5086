ottla_module(administration SERVER COLD
    UNIT access.cc administration.cc alter_configs.cc cluster.cc controller_apis.cc controllers.cc delete_records.cc
        failover.cc find_coordinator.cc log_dirs.cc
    UNIT apis.cc configs.cc loggers.cc metadata.cc partitions.cc quotas.cc topics.cc
    UNIT describe_topics.cc tokens.cc)
