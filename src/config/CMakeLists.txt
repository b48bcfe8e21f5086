ottla_module(config PROTOCOL COLD
    UNIT cordoned.cc descriptors.cc internal_topics.cc listener_protection.cc memory_plan.cc node_facts.cc
        storage_settings.cc tls_settings.cc topic_config.cc http_listeners.cc memory_fit.cc)
