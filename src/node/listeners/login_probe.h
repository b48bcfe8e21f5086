// SPDX-License-Identifier: Apache-2.0
// LoginProbe: opens new TLS connections to the other nodes on one listener. Their open connections
// hide stores that do not fit each other until the next restart, and no node knows another's files.
//
// It probes after each reload and once a minute, and every few seconds while a probe fails.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/background.h"
#include "client/connector.h"
#include "health/node.h"
#include "node/listeners/tls_use.h"
#include "shard/services.h"

namespace ottla::node {

class LoginProbe {
public:
    /// Nodes log in with `use`.
    LoginProbe(const broker::Services& services, const TlsUse& use);

    void on_reload();
    Task<> stop();
    [[nodiscard]] std::vector<health::Condition> conditions() const;

private:
    struct Failure {
        int64_t count = 0;
        std::string why;
    };

    [[nodiscard]] std::map<BrokerId, Endpoint> other_nodes() const;
    Task<> run();
    Task<> probe_all();

    const broker::Services& services_;
    const std::string listener_;
    const bool is_for_brokers_;
    client::Connector connector_;
    std::map<BrokerId, Failure> failures_;
    /// The rounds that follow at the short interval.
    int64_t quick_rounds_ = 0;
    Background background_;
};

}  // namespace ottla::node
