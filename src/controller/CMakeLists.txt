ottla_module(controller COLD
    UNIT access_rules.cc answers.cc bootstrap_snapshot.cc broker_news.cc broker_sessions.cc brokers.cc
        directories.cc driver.cc elections.cc found_metadata.cc heartbeats.cc isr_changes.cc placement.cc refusal.cc
    UNIT acls.cc configs.cc partitions.cc quotas.cc topic_names.cc upkeep.cc
    UNIT delegation_tokens.cc reassignments.cc request_summary.cc scram_credentials.cc topics.cc
    UNIT controller_removal.cc event_counters.cc feature_updates.cc mutation_quotas.cc
    UNIT permits.cc)
