ottla_module(security
    SOURCES acl.cc authorizer.cc bearer.cc crypto.cc host_pattern.cc jaas.cc java_regex.cc
        java_regex_classes.cc java_regex_syntax.cc jks.cc key_store.cc bearer_login.cc login_config.cc pem.cc pkcs12.cc plain.cc
        principal_rules.cc sasl.cc scram.cc web_keys.cc
    LINK OpenSSL::Crypto PkgConfig::re2 ${pcre2_LINK_LIBRARIES} ${UNISTRING_LIBRARY})
