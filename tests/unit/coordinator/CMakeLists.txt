ottla_tests(deadlines_test.cc java_string_test.cc periodic_walk_test.cc replicated_machine_test.cc
    shard_limits_test.cc)
ottla_tests(complete_list_test.cc)
