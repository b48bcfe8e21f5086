ottla_tests(admissions_test.cc partition_test.cc replicas_test.cc waiters_test.cc)
ottla_tests(handover_holds_test.cc leader_check_test.cc remote_gap_test.cc replica_set_test.cc)
