ottla_module(audit SOURCES chain.cc event.cc file_sink.cc queue.cc)
