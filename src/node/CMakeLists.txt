# The folders from the ground up (tests/tidy/layers.py).
ottla_module(node SERVER COLD
    UNIT lifecycle/patience.cc quorum/cluster_search.cc quorum/other_controllers.cc quorum/quorum_link.cc
        quorum/quorum_setup.cc directories/incarnation_files.cc directories/log_directories.cc
    UNIT partitions/initial_topics.cc partitions/lost_replicas.cc partitions/name_turns.cc
        partitions/overridden_settings.cc partitions/partition_inventory.cc partitions/partition_manager.cc
        partitions/partition_work.cc partitions/tiered_topics.cc membership/address_check.cc membership/membership.cc
        membership/registrations.cc membership/stall_watch.cc
    UNIT listeners/admin_port.cc listeners/broker_listeners.cc listeners/certificates.cc listeners/listener_checks.cc
        listeners/protection.cc audit/audit_log.cc audit/audit_topic.cc broker.cc features.cc node.cc node_isolation.cc
        node_leaving.cc node_probe.cc node_recovery.cc node_report.cc)
