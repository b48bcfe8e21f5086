// SPDX-License-Identifier: Apache-2.0
// From a JAAS login module and the sasl.* settings beside it to who this process is: the same for a node that connects
// to another and for the command line. Errors: invalid_config, never with a secret. pure
#pragma once

#include "ottla/settings.h"
#include "security/jaas.h"
#include "security/sasl.h"

namespace ottla::security {

/// The `ssl.*` options, by which an OAuth issuer is reached over https.
std::map<std::string, std::string> tls_options_of(const JaasModule& module);

/// The Java class that configures the mechanism, without its package; empty for an unknown mechanism.
std::string_view login_module_of(std::string_view mechanism);

/// `listener`: whose settings win over the general ones; empty for a client.
Result<SaslIdentity> read_login(const JaasModule& module,
                                const Settings& settings,
                                std::string_view listener,
                                std::string_view mechanism);

}  // namespace ottla::security
