ottla_tests(block_pool_test.cc echo_test.cc file_contract.cc file_test.cc
    memory_limit_test.cc name_threads_test.cc page_cache_test.cc)
ottla_tests(cpu_limit_test.cc runtime_loop_test.cc scheduling_test.cc several_disks_test.cc tcp_send_test.cc tcp_test.cc
    timer_wheel_test.cc tls_test.cc direct_io_test.cc commit_priority_test.cc write_back_test.cc)
ottla_tests(workers_test.cc folder_store_test.cc heap_test.cc)
