ottla_module(security
    UNIT acl.cc authorizer.cc bearer.cc bearer_login.cc crypto.cc host_pattern.cc java_regex_classes.cc plain.cc
        sasl.cc
    UNIT jaas.cc key_store.cc pkcs12.cc web_keys.cc
    UNIT java_regex.cc pem.cc scram.cc
    UNIT java_regex_syntax.cc
    UNIT jks.cc
    UNIT login_config.cc
    UNIT principal_rules.cc
    LINK OpenSSL::Crypto PkgConfig::re2 ${pcre2_LINK_LIBRARIES} ${UNISTRING_LIBRARY})
