ottla_module(telemetry EXCEPTIONS SERVER COLD UNIT client_table.cc otlp.cc subscriptions.cc telemetry.cc)
