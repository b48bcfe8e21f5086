ottla_module(controller SOURCES access_rules.cc acls.cc answers.cc bootstrap_snapshot.cc broker_news.cc broker_sessions.cc brokers.cc configs.cc
    delegation_tokens.cc directories.cc driver.cc elections.cc feature_updates.cc found_metadata.cc heartbeats.cc isr_changes.cc
    mutation_quotas.cc partitions.cc permits.cc placement.cc quotas.cc reassignments.cc refusal.cc request_summary.cc
    scram_credentials.cc topic_names.cc topics.cc upkeep.cc)
