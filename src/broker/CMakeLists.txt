ottla_module(broker SOURCES client_bytes.cc client_quotas.cc coordinators.cc descriptors.cc fetch_sessions.cc
    acknowledgements.cc directory_assignment.cc isr_proposer.cc
    connection_memory.cc follower_pacing.cc limit_log.cc receive_memory.cc request_pool.cc response_memory.cc
    group_coordinators.cc hosted_partitions.cc internal_topics.cc listener_protection.cc
    memory_plan.cc node_facts.cc partition_calls.cc replica_answers.cc replica_feed.cc replica_fetcher.cc
    replica_repairs.cc replica_session.cc replicas.cc replication_rates.cc requested_moves.cc shard.cc state_partition.cc storage_settings.cc
    tls_settings.cc topic_config.cc transaction_calls.cc transaction_coordinators.cc transaction_entry.cc
    transaction_markers.cc transaction_offsets.cc transaction_peers.cc fetch_connections.cc
    PRECOMPILED ottla_shard_pch)
