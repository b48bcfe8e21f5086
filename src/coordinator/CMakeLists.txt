ottla_module(coordinator SERVER
    UNIT cluster_facts.cc coordinators.cc errors.cc java_string.cc rebalance_causes.cc replicated_machine.cc
        state_partition.cc state_records.cc topic_pattern.cc
    LINK PkgConfig::re2 PkgConfig::xxhash)
