ottla_module(shard PROTOCOL
    UNIT controller_client.cc metadata_view.cc partition_table.cc requested_moves.cc shard.cc storage_events.cc
        topic_creator.cc limit_log.cc
    UNIT broker_links.cc replica_session.cc topic_client.cc topic_follower.cc)
