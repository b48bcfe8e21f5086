ottla_module(controller COLD
    UNIT access_rules.cc answers.cc bootstrap_snapshot.cc broker_news.cc broker_sessions.cc brokers.cc
        controller_removal.cc directories.cc driver.cc elections.cc event_counters.cc found_metadata.cc heartbeats.cc
        isr_changes.cc placement.cc refusal.cc scram_credentials.cc topic_names.cc topics.cc
    UNIT acls.cc partitions.cc permits.cc reassignments.cc request_summary.cc upkeep.cc
    UNIT configs.cc mutation_quotas.cc quotas.cc
    UNIT feature_updates.cc
    UNIT delegation_tokens.cc)
