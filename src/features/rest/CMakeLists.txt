ottla_module(rest PROTOCOL COLD
    UNIT call.cc embedded.cc leaders.cc produce.cc read.cc rest.cc topics.cc)
