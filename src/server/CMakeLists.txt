ottla_module(server PROTOCOL
    UNIT api_row.cc api_table.cc api_versions.cc authentication.cc charge.cc classify.cc client_bytes.cc
        client_quotas.cc common.cc connection.cc connection_apis.cc connection_memory.cc connection_move.cc
        connection_quota.cc context.cc controller_server.cc dispatch.cc end_offsets.cc fetch_planner.cc frontend.cc
        long_list.cc provisional_connections.cc receive_memory.cc request_counters.cc request_order.cc request_pool.cc
        request_quota.cc response_memory.cc sasl.cc server.cc server_listeners.cc token_keys.cc topic_stats.cc
        client_activity.cc held_memory.cc request_stages.cc traffic.cc)
