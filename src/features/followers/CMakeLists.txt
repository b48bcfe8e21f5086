ottla_module(followers SERVER
    UNIT directory_assignment.cc fetch_connections.cc replica_answers.cc replica_fetcher.cc replica_session.cc
        replicas.cc replication_rates.cc
    UNIT isr_proposer.cc
    UNIT replica_repairs.cc)
