ottla_module(audit
    UNIT chain.cc event.cc file_sink.cc queue.cc)
