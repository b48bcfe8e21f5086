// SPDX-License-Identifier: Apache-2.0
#include "node/membership/address_check.h"

#include <fmt/format.h>

#include "base/backoff.h"
#include "client/connector.h"

namespace ottla::node {

namespace {

constexpr Duration kAddressTimeout = std::chrono::seconds(1);
/// Names of new containers and pods may take a while to appear in DNS.
constexpr Duration kWarningInterval = std::chrono::seconds(2);
constexpr int kAttemptsBeforeWarning = 5;

}  // namespace

Task<> AddressCheck::check(Address address) {
    const Gate::Pass pass = inside_.enter();
    if (!pass || address.told == address.bound) co_return;
    bool is_wrong = false;
    if (address.told.port != address.bound.port) {
        const Status told = co_await connect(address.told);
        if (told) co_return;
        if (told.error().code == ErrorCode::connection_refused) {
            const Status bound = co_await connect({address.told.host, address.bound.port});
            is_wrong = bound.has_value();
        }
    }
    if (!is_wrong) {
        ports_.runtime.spawn(warn_unless_reachable(std::move(address)));
        co_return;
    }
    const std::string& problem = problems_[address.setting] = fmt::format(
        "{} tells other nodes to connect to {}, but nothing listens there; the listener is bound "
        "to port {}. {}",
        address.setting, to_string(address.told), address.bound.port, address.consequence);
    log_.write(LogLevel::warning, problem);
    if (address.observer != nullptr) address.observer->set_unreachable(true);
    ports_.runtime.spawn(retry_until_it_works(std::move(address)));
}

Task<Status> AddressCheck::connect(Endpoint endpoint) {
    if (is_closed_) co_return fail(ErrorCode::cancelled, "the node is stopping");
    const Instant deadline = ports_.runtime.now() + kAddressTimeout;
    auto connecting =
        client::connect_unless(ports_, std::move(endpoint), deadline, nullptr, closing_);
    CO_TRY(const auto stream, co_await std::move(connecting));
    stream->close();
    co_return Status();
}

Task<> AddressCheck::retry_until_it_works(Address address) {
    const Gate::Pass pass = inside_.enter();
    for (Backoff backoff(ports_.runtime, kBackgroundBackoff); pass && !is_closed_;) {
        co_await backoff.sleep_unless(closing_);
        const Status connected = co_await connect(address.told);
        if (!connected) continue;
        problems_.erase(address.setting);
        log_.write(LogLevel::info,
                   fmt::format("{} accepts connections now", to_string(address.told)));
        if (address.observer != nullptr) address.observer->set_unreachable(false);
        co_return;
    }
}

Task<> AddressCheck::warn_unless_reachable(Address address) {
    const Gate::Pass pass = inside_.enter();
    Status connected;
    for (int attempt = 0; pass && attempt < kAttemptsBeforeWarning; ++attempt) {
        auto closing = closing_.wait();
        (void)co_await with_deadline(ports_.runtime, closing,
                                     ports_.runtime.now() + kWarningInterval);
        connected = co_await connect(address.told);
        if (connected || is_closed_) co_return;
    }
    if (connected) co_return;
    log_.write(LogLevel::warning,
               fmt::format("this node cannot connect to its own address {} in {}: {}. Check that "
                           "the other nodes can",
                           to_string(address.told), address.setting, connected.error().detail));
}

std::vector<std::string> AddressCheck::problems() const {
    std::vector<std::string> all;
    all.reserve(problems_.size());
    for (const auto& [setting, problem] : problems_) all.push_back(problem);
    return all;
}

Task<> AddressCheck::close() {
    is_closed_ = true;
    closing_.notify_all();
    co_await inside_.close();
}

}  // namespace ottla::node
