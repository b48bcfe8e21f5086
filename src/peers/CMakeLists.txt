ottla_module(peers
    UNIT common_version.cc controller_channel.cc peers.cc)
