ottla_module(fetch PROTOCOL
    UNIT apis.cc fetch.cc fetch_handler.cc fetch_sessions.cc fetch_wire.cc follower_fetch.cc follower_sessions.cc
        kept_watches.cc partition_reader.cc shard_watch.cc shard_watches.cc sharded_fetch.cc standing_poll.cc
    UNIT leader_epochs.cc list_offsets.cc)
