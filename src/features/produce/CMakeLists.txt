ottla_module(produce PROTOCOL
    UNIT acknowledgements.cc apis.cc follower_pacing.cc missed_batches.cc produce.cc produce_handler.cc)
