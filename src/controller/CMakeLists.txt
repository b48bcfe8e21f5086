ottla_module(controller PROTOCOL COLD
    UNIT access_rules.cc answers.cc broker_news.cc broker_sessions.cc brokers.cc directories.cc elections.cc
        event_counters.cc found_metadata.cc heartbeats.cc isr_changes.cc mutation_quotas.cc partitions.cc permits.cc
        placement.cc reassignments.cc refusal.cc topic_names.cc topics.cc upkeep.cc
    UNIT balancer/balancer.cc balancer/driver.cc balancer/holdings.cc balancer/plan.cc balancer/usage.cc
    UNIT balancer/layout.cc balancer/departures.cc balancer/stored_loads.cc
        balancer/load_history.cc balancer/load_leveler.cc balancer/placement.cc
    UNIT clocks.cc decision_batches.cc driver.cc image_replay.cc proposer.cc snapshotter.cc
    UNIT mirrors.cc
    UNIT automatic_changes.cc
    UNIT recovery_records.cc trash.cc
    UNIT handover_table.cc handovers.cc slow_disks.cc
    UNIT acls.cc bootstrap_snapshot.cc configs.cc tiering_rules.cc controller_removal.cc delegation_tokens.cc feature_updates.cc
        quotas.cc request_summary.cc scram_credentials.cc)
