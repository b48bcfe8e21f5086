ottla_module(client SOURCES access.cc administration.cc classic_protocol.cc client.cc configs.cc connection.cc
    connections.cc connector.cc consumer.cc group_member.cc groups.cc issuer.cc
    offsets.cc producer.cc quotas.cc sasl_login.cc tokens.cc transactions.cc)
