ottla_module(security
    UNIT acl.cc authorizer.cc bearer.cc bearer_login.cc crypto.cc host_pattern.cc java_regex.cc java_regex_classes.cc
        java_regex_syntax.cc plain.cc principal_rules.cc sasl.cc scram.cc web_keys.cc
    UNIT jaas.cc jks.cc key_store.cc login_config.cc md5.cc pem.cc pkcs12.cc sealed_box.cc
    UNIT acl_removal.cc
    UNIT certificate_checks.cc certificate_name.cc renewal.cc revocation.cc
    UNIT aws_signature.cc msk_iam.cc
    LINK OpenSSL::Crypto PkgConfig::re2 ${pcre2_LINK_LIBRARIES} ${UNISTRING_LIBRARY})
