ottla_module(config COLD
    UNIT descriptors.cc internal_topics.cc listener_protection.cc memory_plan.cc storage_settings.cc tls_settings.cc
        topic_config.cc
    UNIT cordoned.cc node_facts.cc)
