ottla_module(produce SERVER
    UNIT acknowledgements.cc apis.cc follower_pacing.cc produce.cc produce_handler.cc)
