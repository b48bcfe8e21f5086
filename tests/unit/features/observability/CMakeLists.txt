ottla_tests(admin_test.cc cluster_view_test.cc end_history_test.cc exposition_test.cc)
