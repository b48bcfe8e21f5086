ottla_module(observability COLD
    UNIT admin.cc cluster_view.cc end_history.cc exposition.cc group_lag.cc health.cc shard_view.cc)
