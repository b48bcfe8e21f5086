ottla_module(shard
    SOURCES limit_log.cc partition_table.cc requested_moves.cc shard.cc)
