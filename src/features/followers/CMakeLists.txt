ottla_module(followers PROTOCOL
    UNIT continuation.cc directory_assignment.cc fetch_connections.cc fetcher_settings.cc isr_proposer.cc leader_checks.cc
        replica_answers.cc
        replica_fetcher.cc replica_repairs.cc replicas.cc replication_rates.cc move_throttle.cc)
