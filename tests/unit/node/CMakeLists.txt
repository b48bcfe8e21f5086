ottla_tests(broker_test.cc cold_start_test.cc disk_watch_test.cc failover_test.cc founding_test.cc
    incarnation_files_test.cc membership_test.cc name_turns_test.cc topic_changes_test.cc)
ottla_tests(network_test.cc other_controllers_test.cc protection_test.cc quorum_setup_test.cc
    replica_repairs_test.cc returning_broker_test.cc stale_leader_test.cc tiered_topics_test.cc)
ottla_tests(control_shard_test.cc)
ottla_tests(pending_space_test.cc)
ottla_tests(disk_speed_test.cc slow_disk_test.cc)
ottla_tests(catching_up_test.cc undelete_test.cc)
ottla_tests(missing_segments_test.cc)
ottla_tests(store_state_test.cc)
ottla_tests(request_cost_test.cc)
