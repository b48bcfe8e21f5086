// SPDX-License-Identifier: Apache-2.0
// Finds out why a client cannot use an address. A listener that expects TLS or SASL just closes the
// connection, so the cause takes further connections to the same address: with TLS, without it, with
// a SASL handshake and with HTTP. None of them carries credentials.
#pragma once

#include "app/cli/findings.h"
#include "client/connection.h"
#include "protocol/metadata.h"
#include "security/certificate_checks.h"

namespace ottla::app {

struct Target {
    Ports ports;
    Endpoint endpoint;
    client::ConnectionOptions options;
    /// For each connection.
    Duration timeout;
};

/// Connects, logs in and asks for the brokers, as every client does first.
Task<Result<protocol::MetadataResponse>> try_bootstrap(Target target);
/// `failure` is the error of try_bootstrap.
Task<Finding> diagnose(Target target, Error failure);
/// Of the certificate at the target; nothing if it does not speak TLS.
Task<std::optional<security::Validity>> certificate_validity(Target target);

}  // namespace ottla::app
