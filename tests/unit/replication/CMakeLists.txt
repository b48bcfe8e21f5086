ottla_tests(admissions_test.cc partition_test.cc replicas_test.cc waiters_test.cc)
ottla_tests(replica_set_test.cc)
