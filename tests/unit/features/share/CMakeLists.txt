ottla_tests(delivery_window_test.cc log_piece_test.cc session_table_test.cc share_states_test.cc)
ottla_tests(queue_window_test.cc)
