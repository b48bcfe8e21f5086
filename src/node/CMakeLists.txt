ottla_module(node SERVER COLD
    UNIT audit_log.cc audit_topic.cc name_turns.cc node.cc
    UNIT membership.cc partition_inventory.cc partition_manager.cc partition_work.cc quorum_link.cc
        quorum_setup.cc stall_watch.cc
    UNIT address_check.cc admin_port.cc broker.cc broker_listeners.cc certificates.cc cluster_search.cc
        incarnation_files.cc initial_topics.cc listener_checks.cc log_directories.cc lost_replicas.cc node_isolation.cc
        node_leaving.cc node_probe.cc node_recovery.cc node_report.cc other_controllers.cc patience.cc protection.cc
        registrations.cc tiered_topics.cc
        overridden_settings.cc
    UNIT features.cc)
