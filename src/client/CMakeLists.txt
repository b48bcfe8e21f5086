ottla_module(client
    UNIT client.cc connection.cc connections.cc connector.cc consumer.cc producer.cc sasl_login.cc
    UNIT issuer.cc)
ottla_module(client_admin UNOPTIMIZED
    UNIT access.cc administration.cc classic_protocol.cc offsets.cc share_consumer.cc
    UNIT configs.cc group_kinds.cc group_member.cc groups.cc quotas.cc tokens.cc transactions.cc)
