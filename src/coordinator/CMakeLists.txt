ottla_module(coordinator PROTOCOL
    UNIT complete_list.cc coordinators.cc errors.cc java_string.cc replicated_machine.cc
        state_budget.cc state_partition.cc state_records.cc topic_pattern.cc
    LINK PkgConfig::re2)
