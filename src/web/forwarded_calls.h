// SPDX-License-Identifier: Apache-2.0
// Calls that one node forwards to another for an HTTP user. They travel as console calls (contracts/console_calls.h), on
// the inter-broker listener.
#pragma once

#include <map>
#include <string_view>

#include "contracts/console_calls.h"
#include "shard/broker_links.h"
#include "shard/feature.h"

namespace ottla::web {

/// Hands each call to the feature that has added its name.
class ForwardedCalls final : public broker::Feature, public broker::ConsoleCallServer {
public:
    using Feature::Feature;

    /// `name` is a literal. The empty one takes all other calls.
    void add(std::string_view name, broker::ConsoleCallServer& server) { servers_[name] = &server; }
    Task<broker::ConsoleResult> serve_forwarded(broker::ConsoleCall call) override;

private:
    std::map<std::string_view, broker::ConsoleCallServer*> servers_;
};

/// Runs a call on another broker. broker_not_available: it was not sent. unsupported_version: that broker does not run
/// it. network_exception: it may or may not run. Other errors are those of the call.
Task<Result<Buffer>> forward_call(broker::BrokerLinks& links,
                                  BrokerId broker,
                                  broker::ConsoleCall call,
                                  Instant deadline);
/// What makes `forward_call` return `result`.
broker::ConsoleResult forwarded_result(const Result<Buffer>& result);

}  // namespace ottla::web
