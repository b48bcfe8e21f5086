ottla_module(groups
    UNIT classic/classic_group.cc classic/classic_groups.cc classic/classic_groups_join.cc
        classic/classic_groups_members.cc classic/classic_groups_rebalance.cc cluster_facts.cc consumer/assignors.cc
        handlers/group_admin.cc transaction_offsets.cc
    UNIT consumer/client_blobs.cc consumer/consumer_change.cc consumer/consumer_group.cc consumer/consumer_groups.cc
        consumer/consumer_groups_rules.cc consumer/consumer_records.cc group_coordinators.cc
        handlers/transaction_offsets.cc offsets/groups_offsets.cc
    UNIT consumer/consumer_groups_classic.cc group_records.cc group_requests.cc groups_admin.cc groups_migration.cc
        groups_replay.cc migration.cc
    UNIT consumer/reconciliation.cc offsets/group_offsets.cc rebalance_causes.cc unserved_groups.cc
    LINK PkgConfig::xxhash)
ottla_module(groups_handlers COLD
    UNIT handlers/apis.cc handlers/consumer_groups.cc handlers/coordinator_call.cc handlers/group_offsets.cc
        handlers/groups.cc)
