# What runs for every metadata image, heartbeat or audit event.
ottla_module(node SERVER COLD
    UNIT audit_log.cc audit_topic.cc membership.cc name_turns.cc node.cc partition_work.cc
    UNIT node_disks.cc partition_manager.cc quorum_link.cc quorum_setup.cc)
# What runs when a node starts or stops, or a few times a second.
ottla_module(node_startup UNOPTIMIZED
    UNIT features.cc broker.cc broker_listeners.cc admin_port.cc certificates.cc node_report.cc patience.cc
    UNIT cluster_search.cc incarnation_files.cc log_directories.cc address_check.cc node_recovery.cc
        node_leaving.cc node_probe.cc other_controllers.cc protection.cc registrations.cc
        tiered_topics.cc initial_topics.cc lost_replicas.cc node_isolation.cc listener_checks.cc)
