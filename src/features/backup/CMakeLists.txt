ottla_module(backup SERVER COLD UNIT backup.cc metadata_backup.cc ownership.cc partition_backup.cc)
