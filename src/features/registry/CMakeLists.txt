ottla_module(registry PROTOCOL
    UNIT state/content.cc state/schema_cache.cc state/state.cc state/topic_records.cc api/api.cc api/call.cc api/ids.cc
        api/permissions.cc api/registration.cc api/scopes.cc api/subjects.cc
    UNIT calls.cc change_queue.cc external_registry.cc forwarding.cc registry.cc store.cc validator.cc writer.cc)
