ottla_tests(cluster_health_test.cc node_health_test.cc)
