# What every offset commit runs, and every record that a coordinator loads.
ottla_module(groups_offsets PROTOCOL
    UNIT group_records.cc groups_replay.cc offsets/group_offsets.cc offsets/groups_offsets.cc)
ottla_module(groups PROTOCOL COLD
    UNIT classic/classic_group.cc consumer/assignors.cc consumer/client_blobs.cc consumer/consumer_change.cc
        consumer/consumer_group.cc consumer/consumer_records.cc consumer/reconciliation.cc migration.cc
        cluster_facts.cc group_memory.cc rebalance_causes.cc
    UNIT heartbeat_rules.cc share/share_group.cc share/simple_assignor.cc streams/sticky_assignor.cc
        streams/streams_group.cc streams/task_reconciliation.cc streams/topology.cc
    UNIT classic/classic_groups.cc classic/classic_groups_join.cc classic/classic_groups_members.cc
        classic/classic_groups_rebalance.cc consumer/consumer_groups.cc consumer/consumer_groups_classic.cc
        consumer/consumer_groups_rules.cc
    UNIT share/share_groups.cc share/share_groups_state.cc streams/streams_checks.cc streams/streams_groups.cc
        streams/streams_heartbeat.cc streams/streams_responses.cc
    UNIT group_activity.cc group_coordinators.cc group_requests.cc groups.cc groups_admin.cc groups_migration.cc
        hosted_groups.cc mirrored_offsets.cc
    UNIT handlers/apis.cc handlers/consumer_groups.cc handlers/coordinator_call.cc handlers/group_offsets.cc
        handlers/groups.cc handlers/transaction_offsets.cc transaction_offsets.cc
    UNIT handlers/heartbeat_apis.cc
    UNIT handlers/group_admin.cc handlers/share_offsets.cc share/share_state_driver.cc streams/internal_topic_creator.cc
    LINK PkgConfig::xxhash)
