ottla_module(security
    UNIT acl.cc authorizer.cc bearer.cc bearer_login.cc crypto.cc host_pattern.cc java_regex_classes.cc plain.cc
        sasl.cc
    UNIT jaas.cc scram.cc web_keys.cc
    UNIT jks.cc pem.cc
    UNIT java_regex.cc key_store.cc pkcs12.cc
    UNIT login_config.cc
    UNIT principal_rules.cc
    UNIT java_regex_syntax.cc
    LINK OpenSSL::Crypto PkgConfig::re2 ${pcre2_LINK_LIBRARIES} ${UNISTRING_LIBRARY})
