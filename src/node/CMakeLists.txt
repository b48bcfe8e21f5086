# The folders from the ground up (tests/tidy/layers.py).
ottla_module(node PROTOCOL COLD
    UNIT lifecycle/lifecycle.cc lifecycle/patience.cc quorum/cluster_search.cc quorum/listener_probe.cc
        quorum/other_controllers.cc quorum/quorum_link.cc quorum/quorum_member.cc quorum/quorum_setup.cc
        directories/incarnation_files.cc directories/log_directories.cc directories/node_storage.cc
        directories/full_directories.cc
    UNIT quorum/clock_watch.cc quorum/lost_metadata.cc quorum/recovery_review.cc directories/quorum_recovery.cc
    UNIT partitions/full_disks.cc partitions/initial_topics.cc partitions/lost_replicas.cc partitions/name_turns.cc
        partitions/overridden_settings.cc partitions/partition_inventory.cc partitions/partition_manager.cc
        partitions/log_placement.cc partitions/partition_work.cc partitions/tiered_topics.cc
        membership/address_check.cc membership/membership.cc
        membership/node_registration.cc membership/quorum_watch.cc membership/registrations.cc membership/stall_watch.cc
        membership/traffic_meter.cc
        membership/usage_reports.cc metadata/controller_requests.cc metadata/metadata_applier.cc
    UNIT membership/disk_speed.cc
    UNIT membership/handover_relay.cc membership/slow_disk_watch.cc
    UNIT partitions/folder_copy.cc partitions/pending_space.cc partitions/trash.cc partitions/trash_mover.cc
    UNIT listeners/certificates.cc listeners/store_health.cc listeners/store_reader.cc listeners/store_state.cc
        listeners/tls_use.cc listeners/login_probe.cc
    UNIT listeners/admin_port.cc listeners/broker_listeners.cc listeners/listener_checks.cc
        listeners/protection.cc audit/audit_log.cc audit/audit_topic.cc broker.cc features.cc node.cc)
