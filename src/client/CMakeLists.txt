ottla_module(client
    UNIT access.cc administration.cc classic_protocol.cc client.cc connection.cc connections.cc connector.cc
        consumer.cc producer.cc
    UNIT configs.cc group_member.cc groups.cc issuer.cc quotas.cc sasl_login.cc tokens.cc transactions.cc
    UNIT offsets.cc)
