ottla_module(metadata PROTOCOL
    UNIT changes.cc delta.cc delta_settings.cc effective_settings.cc balancer_state.cc extensions.cc features.cc image.cc image_records.cc
        quota_rules.cc
    UNIT name_case.cc slow_disks.cc topic_guards.cc trash.cc mirrors.cc)
