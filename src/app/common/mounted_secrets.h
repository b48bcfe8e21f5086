// SPDX-License-Identifier: Apache-2.0
// Secrets that containers mount as files and name in the environment, as Kafka's image reads them:
//
//   KAFKA_SSL_{KEYSTORE,TRUSTSTORE}_FILENAME           a store in /etc/kafka/secrets
//   KAFKA_SSL_{KEYSTORE,KEY,TRUSTSTORE}_CREDENTIALS    a file there with its password
//   KAFKA_OPTS=-Djava.security.auth.login.config=FILE  Java's login configuration
//   KAFKA_OPTS=-Djava.security.krb5.conf=FILE          Kerberos' configuration
//
// and RP_BOOTSTRAP_USER=NAME:PASSWORD, as in Redpanda's image, the user that a new cluster begins with.
#pragma once

#include <map>
#include <string>

#include "app/common/configuration.h"

namespace ottla::app {

/// `read` gives the content of a file: Result<std::string>(const std::string& name). Its errors are handed on.
using ReadFile = Result<std::string> (*)(const std::string& name);
Result<KeyValues> mounted_secrets(const std::map<std::string, std::string>& environment,
                                  ReadFile read);
/// Records the files of the passwords among `entries`, which has those of `mounted_secrets`.
void follow_mounted_passwords(const std::map<std::string, std::string>& environment,
                              Entries& entries);
/// Whether KAFKA_OPTS has -Dcom.sun.net.ssl.checkRevocation=true.
bool requires_revocation_checks(const std::map<std::string, std::string>& environment);
/// The variable behind a setting that `mounted_secrets` has returned.
std::string_view mounted_variable_of(std::string_view setting);
/// Whether a variable is one of them, and no setting by itself.
bool names_mounted_secret(std::string_view variable);

/// The value of -DNAME=VALUE among options for Java; empty without one.
std::string java_property(std::string_view options, std::string_view name);
/// The text of the JAAS file that KAFKA_OPTS names; empty without one. As in Java, `${NAME}` in a value stands for the
/// system property -DNAME, and is an error without one.
Result<std::string> read_jaas_file(const std::map<std::string, std::string>& environment,
                                   ReadFile read);
/// Points the Kerberos library to the file that KAFKA_OPTS names. Call it before any thread starts.
void adopt_krb5_conf();

}  // namespace ottla::app
