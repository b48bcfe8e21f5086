ottla_module(fetch SERVER
    UNIT apis.cc fetch.cc fetch_handler.cc fetch_wire.cc follower_fetch.cc follower_sessions.cc leader_epochs.cc
        partition_reader.cc shard_watches.cc sharded_fetch.cc standing_poll.cc
    UNIT fetch_sessions.cc
    UNIT list_offsets.cc)
