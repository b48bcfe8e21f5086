ottla_module(fetch
    SOURCES fetch_answer.cc fetch_handler.cc fetch_sessions.cc leader_epochs.cc list_offsets.cc replica_feed.cc
        replica_fetch.cc shard_watches.cc standing_poll.cc)
