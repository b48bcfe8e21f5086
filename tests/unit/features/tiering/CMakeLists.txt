ottla_tests(decisions_test.cc tiering_test.cc)
