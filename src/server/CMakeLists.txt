ottla_module(server
    UNIT api_row.cc api_table.cc api_versions.cc authentication.cc charge.cc classify.cc client_bytes.cc
        client_quotas.cc common.cc connection.cc connection_move.cc connection_apis.cc connection_memory.cc connection_quota.cc
    UNIT context.cc dispatch.cc frontend.cc provisional_connections.cc receive_memory.cc request_order.cc
        request_pool.cc request_quota.cc response_memory.cc fetch_planner.cc sasl.cc server.cc server_listeners.cc token_keys.cc traffic.cc
    UNIT end_offsets.cc request_counters.cc topic_stats.cc)
