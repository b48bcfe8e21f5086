ottla_module(peers PROTOCOL
    UNIT common_version.cc controller_channel.cc peers.cc)
