ottla_module(server SOURCES authentication.cc classify.cc connection.cc connection_quota.cc context.cc dispatch.cc
    provisional_connections.cc request_order.cc request_quota.cc handlers/access.cc
    handlers/alter_configs.cc handlers/api_table.cc handlers/api_versions.cc handlers/charge.cc
    handlers/cluster.cc handlers/common.cc handlers/configs.cc handlers/consumer_groups.cc
    handlers/controllers.cc handlers/coordinator_call.cc handlers/coordinators.cc handlers/delete_records.cc
    handlers/describe_topics.cc handlers/failover.cc handlers/fetch.cc handlers/fetch_answer.cc handlers/group_admin.cc
    handlers/group_offsets.cc handlers/groups.cc handlers/leader_epochs.cc handlers/list_offsets.cc
    handlers/log_dirs.cc handlers/loggers.cc handlers/metadata.cc handlers/partitions.cc handlers/produce.cc
    handlers/producer_ids.cc handlers/quotas.cc handlers/replica_fetch.cc handlers/sasl.cc
    handlers/shard_watches.cc handlers/standing_poll.cc handlers/tokens.cc handlers/topics.cc
    handlers/transaction_admin.cc handlers/transaction_offsets.cc handlers/transactions.cc server.cc token_keys.cc traffic.cc
    PRECOMPILED ottla_shard_pch)
