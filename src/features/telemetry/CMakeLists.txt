ottla_module(telemetry EXCEPTIONS COLD UNIT client_table.cc otlp.cc subscriptions.cc telemetry.cc)
