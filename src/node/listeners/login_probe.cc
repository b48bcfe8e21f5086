// SPDX-License-Identifier: Apache-2.0
#include "node/listeners/login_probe.h"

#include <fmt/format.h>

#include "shard/metadata_view.h"

namespace ottla::node {

namespace {

constexpr Duration kQuickProbeInterval = std::chrono::seconds(3);
constexpr Duration kProbeInterval = std::chrono::seconds(60);
constexpr Duration kProbeTimeout = std::chrono::seconds(5);
/// Nodes get their files one after the other, so a single failure means nothing.
constexpr int64_t kFailedProbesBeforeReport = 2;

/// A controller's registered host need not be the one that nodes use, so a mismatch does not count.
bool is_rejected_by_tls(const Error& error) {
    return error.detail.contains("TLS: ") && !error.detail.contains("mismatch");
}

}  // namespace

LoginProbe::LoginProbe(const broker::Services& services, const TlsUse& use)
    : services_(services),
      listener_(use.name),
      is_for_brokers_(use.connecting == services.node.to_brokers.tls),
      connector_(services.ports, {.tls = use.connecting}),
      background_(services.ports.runtime) {
    background_.spawn(run());
}

void LoginProbe::on_reload() { quick_rounds_ = kFailedProbesBeforeReport; }

Task<> LoginProbe::stop() {
    background_.stop();
    connector_.cancel();
    return background_.close();
}

std::map<BrokerId, Endpoint> LoginProbe::other_nodes() const {
    std::map<BrokerId, Endpoint> found;
    const auto add = [&](const auto& nodes) {
        for (const auto* const one : nodes) {
            for (const metadata::ListenerEndpoint& at : one->endpoints) {
                if (at.listener == listener_) found[one->id] = {at.host, at.port};
            }
        }
    };
    if (is_for_brokers_) {
        add(services_.metadata.image().live_brokers());
    } else {
        add(services_.metadata.image().voting_controllers());
    }
    found.erase(services_.node.id);
    return found;
}

Task<> LoginProbe::run() {
    const Runtime& runtime = services_.ports.runtime;
    Instant due = runtime.now() + kProbeInterval;
    for (;;) {
        const Status slept = co_await background_.sleep_for(kQuickProbeInterval);
        if (!slept) co_return;
        if (quick_rounds_ == 0 && failures_.empty() && runtime.now() < due) continue;
        if (quick_rounds_ > 0) --quick_rounds_;
        co_await probe_all();
        due = runtime.now() + kProbeInterval;
    }
}

Task<> LoginProbe::probe_all() {
    const std::map<BrokerId, Endpoint> others = other_nodes();
    std::erase_if(failures_, [&others](const auto& one) { return !others.contains(one.first); });
    for (const auto& [id, endpoint] : others) {
        if (background_.is_stopped()) co_return;
        auto opening = connector_.open(endpoint, services_.ports.runtime.now() + kProbeTimeout);
        const auto opened = co_await std::move(opening);
        if (opened) co_await (*opened)->close();
        if (opened || opened.error().code == ErrorCode::connection_refused) {
            failures_.erase(id);
        } else if (is_rejected_by_tls(opened.error())) {
            // A reset is no evidence either way, because it can overtake the peer's alert.
            Failure& failure = failures_[id];
            ++failure.count;
            failure.why = opened.error().detail;
        }
    }
}

std::vector<health::Condition> LoginProbe::conditions() const {
    std::vector<health::Condition> found;
    for (const auto& [id, failure] : failures_) {
        if (failure.count < kFailedProbesBeforeReport) continue;
        found.push_back(health::certificate_condition(
            health::Verdict::weak,
            fmt::format("new connections to node {} fail on listener {}: {}", id.value(), listener_,
                        failure.why),
            "make each node's trust store accept the other's certificate before you restart any"));
    }
    return found;
}

}  // namespace ottla::node
