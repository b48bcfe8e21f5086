ottla_module(produce
    SOURCES acknowledgements.cc appends.cc follower_pacing.cc produce_handler.cc)
