# What every offset commit runs, and every record that a coordinator loads.
ottla_module(groups_offsets HOT
    UNIT group_records.cc groups_replay.cc offsets/group_offsets.cc offsets/groups_offsets.cc)
# The rest runs per heartbeat or rebalance.
ottla_module(groups COLD
    UNIT classic/classic_group.cc classic/classic_groups.cc classic/classic_groups_rebalance.cc cluster_facts.cc
        consumer/assignors.cc consumer/client_blobs.cc consumer/consumer_change.cc consumer/consumer_group.cc
        consumer/consumer_groups.cc consumer/consumer_groups_rules.cc consumer/consumer_records.cc migration.cc
        rebalance_causes.cc
    UNIT heartbeat_rules.cc share/share_group.cc share/share_groups.cc share/share_groups_state.cc
        share/simple_assignor.cc streams/sticky_assignor.cc streams/streams_checks.cc streams/streams_group.cc
        streams/streams_groups.cc streams/streams_heartbeat.cc streams/streams_responses.cc
        streams/task_reconciliation.cc streams/topology.cc
    UNIT consumer/reconciliation.cc classic/classic_groups_join.cc consumer/consumer_groups_classic.cc groups.cc
        classic/classic_groups_members.cc group_requests.cc groups_admin.cc groups_migration.cc
    LINK PkgConfig::xxhash)
ottla_module(groups_handlers SERVER COLD
    UNIT group_activity.cc handlers/heartbeat_apis.cc handlers/share_offsets.cc share/share_state_driver.cc
        streams/internal_topic_creator.cc handlers/group_admin.cc handlers/transaction_offsets.cc
    UNIT group_coordinators.cc transaction_offsets.cc handlers/apis.cc handlers/consumer_groups.cc
        handlers/coordinator_call.cc handlers/group_offsets.cc handlers/groups.cc)
