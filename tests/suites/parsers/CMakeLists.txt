# Our side of the suite in `run`, which builds it.
ottla_executable(ottla_read_config EXCLUDE_FROM_ALL read_config.cc)
target_link_libraries(ottla_read_config PRIVATE ottla_base ottla_security)
