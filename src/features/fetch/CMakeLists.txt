ottla_module(fetch
    UNIT apis.cc fetch.cc fetch_answer.cc fetch_handler.cc
    UNIT fetch_sessions.cc leader_epochs.cc replica_feed.cc replica_fetch.cc shard_watches.cc standing_poll.cc
    UNIT list_offsets.cc)
