ottla_module(remote PROTOCOL
    UNIT format/metadata_events.cc format/segment_objects.cc
)
