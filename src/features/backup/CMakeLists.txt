ottla_module(backup PROTOCOL COLD UNIT backup.cc metadata_backup.cc ownership.cc partition_backup.cc)
