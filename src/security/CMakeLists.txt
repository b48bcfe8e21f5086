ottla_module(security
    UNIT acl.cc authorizer.cc bearer.cc bearer_login.cc crypto.cc host_pattern.cc plain.cc sasl.cc
    UNIT jaas.cc scram.cc web_keys.cc
    UNIT jks.cc
    UNIT json.cc
    UNIT key_store.cc
    UNIT login_config.cc
    UNIT principal_rules.cc
    LINK OpenSSL::Crypto PkgConfig::re2)
