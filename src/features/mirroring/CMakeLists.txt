ottla_module(mirroring PROTOCOL COLD
    UNIT definition.cc destination.cc messages.cc source.cc
    UNIT copy/batch_rules.cc copy/comparison.cc copy/partition_copy.cc
    UNIT copy/copier.cc copy/fetcher.cc mirroring.cc
    UNIT sync/config_sync.cc sync/group_sync.cc sync/offset_expiry.cc sync/offset_sync.cc sync/plan.cc sync/promoter.cc
        sync/siblings.cc sync/source_reader.cc sync/standstill.cc sync/switchover.cc sync/sync_context.cc sync/syncer.cc
        sync/topic_sync.cc
    UNIT findings/findings.cc findings/group_findings.cc findings/summary.cc findings/view.cc
        sync/schema_import.cc sync/source_registry.cc
    UNIT commands/commands.cc commands/failover_offsets.cc commands/report.cc commands/setup.cc
        commands/source_check.cc commands/wanted_definition.cc)
