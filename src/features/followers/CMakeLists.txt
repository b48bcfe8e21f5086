ottla_module(followers
    UNIT directory_assignment.cc fetch_connections.cc isr_proposer.cc replicas.cc
    UNIT replica_answers.cc replica_fetcher.cc replication_rates.cc
    UNIT replica_session.cc
    UNIT replica_repairs.cc)
