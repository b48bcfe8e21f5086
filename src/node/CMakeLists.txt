ottla_module(node
    SOURCES audit_log.cc audit_topic.cc broker.cc certificates.cc cluster_search.cc incarnation_files.cc
    listener_checks.cc
    log_directories.cc membership.cc name_turns.cc node.cc node_disks.cc node_isolation.cc node_leaving.cc
    node_probe.cc other_controllers.cc partition_manager.cc partition_work.cc patience.cc protection.cc quorum_link.cc
    quorum_setup.cc registrations.cc tiered_topics.cc
    PRECOMPILED ottla_shard_pch)
