ottla_module(coordinator SOURCES assignors.cc classic_group.cc client_blobs.cc cluster_facts.cc
    consumer_change.cc consumer_group.cc consumer_groups.cc consumer_groups_classic.cc consumer_groups_rules.cc
    consumer_records.cc group_offsets.cc group_records.cc group_requests.cc groups_admin.cc groups_join.cc
    groups_members.cc groups_migration.cc groups_offsets.cc groups_rebalance.cc groups_replay.cc java_string.cc
    migration.cc rebalance_causes.cc reconciliation.cc replicated_machine.cc state_records.cc topic_pattern.cc transaction.cc
    transaction_rules.cc transactions.cc transactions_admin.cc
    LINK PkgConfig::re2 PkgConfig::xxhash)
