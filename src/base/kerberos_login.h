// SPDX-License-Identifier: Apache-2.0
// KerberosLogin: which Kerberos principal this process is and where its keys are, as the options of Java's
// Krb5LoginModule say it. Plain data: security/login_config.h reads it, src/io uses it. pure
#pragma once

#include <string>

namespace ottla {

struct KerberosLogin {
    std::string service;    ///< the first component of the brokers' principals: "kafka"
    std::string principal;  ///< empty: the default one of the keytab or ticket cache
    bool uses_keytab = false;
    std::string keytab;  ///< empty: the system's
    /// Tickets that kinit obtained; tried before the keytab.
    bool uses_ticket_cache = false;
    std::string ticket_cache;  ///< empty: the system's
};

}  // namespace ottla
