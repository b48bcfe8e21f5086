ottla_module(observability PROTOCOL
    UNIT admin.cc cluster_view.cc end_history.cc exposition.cc group_lag.cc health_monitor.cc series_writer.cc
        client_series.cc group_metrics.cc server_metrics.cc shard_view.cc topic_metrics.cc
        coordinator_metrics.cc due_times.cc protections.cc queue_monitor.cc)
