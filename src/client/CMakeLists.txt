ottla_module(client PROTOCOL
    UNIT client.cc connection.cc connections.cc connector.cc consumer.cc issuer.cc key_partition.cc producer.cc sasl_login.cc
    UNIT access.cc administration.cc classic_protocol.cc configs.cc group_kinds.cc group_member.cc groups.cc offsets.cc
        quotas.cc share_consumer.cc tokens.cc transactions.cc
    UNIT mirrors.cc
    UNIT client_list.cc coordinator_leaders.cc departure.cc first_unread.cc log_ranges.cc redrive.cc
        redrive_lock.cc redrive_progress.cc trash.cc)
ottla_module(schema_client COLD
    UNIT record_decoder.cc schema_client.cc)
