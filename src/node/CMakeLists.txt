ottla_module(node COLD
    UNIT audit_log.cc audit_topic.cc broker.cc certificates.cc cluster_search.cc incarnation_files.cc
        log_directories.cc membership.cc name_turns.cc node.cc
    UNIT node_disks.cc node_leaving.cc node_probe.cc other_controllers.cc partition_manager.cc protection.cc
        quorum_link.cc quorum_setup.cc registrations.cc tiered_topics.cc
    UNIT initial_topics.cc listener_checks.cc lost_replicas.cc node_isolation.cc partition_work.cc patience.cc
    UNIT address_check.cc broker_listeners.cc node_recovery.cc node_report.cc
    UNIT admin_port.cc features.cc)
