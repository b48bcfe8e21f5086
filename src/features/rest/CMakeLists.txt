ottla_module(rest PROTOCOL COLD
    UNIT call.cc delivery.cc embedded.cc leaders.cc produce.cc producer_pool.cc read.cc rest.cc topics.cc)
