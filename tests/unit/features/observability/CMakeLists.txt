ottla_tests(admin_test.cc cluster_view_test.cc end_history_test.cc exposition_test.cc)
ottla_tests(console_history_test.cc load_views_test.cc protections_test.cc)
