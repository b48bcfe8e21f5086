// SPDX-License-Identifier: Apache-2.0
#include "node/lifecycle/patience.h"

#include <fmt/format.h>

#include "base/backoff.h"

namespace ottla::node {

namespace {

using namespace std::chrono_literals;

/// Until it is worth a line.
constexpr Duration kLong = 2s;
constexpr Duration kSayAgain = 30s;

}  // namespace

Task<bool> Patience::wait_for(std::string what) {
    const Instant now = runtime_.now();
    if (what != what_) {
        what_ = std::move(what);
        since_ = now;
        said_ = {};
    }
    const bool is_long = said_ == Instant{} ? now - since_ >= kLong : now - said_ >= kSayAgain;
    if (is_long && !what_.empty()) {
        said_ = now;
        log_.write(LogLevel::info, fmt::format("waiting for {}", what_));
    }
    if (over_) co_return false;
    // Callers come and go, so the time that this has been waited for stands in for the number of pauses.
    const auto pauses = static_cast<uint64_t>((now - since_) / kDefaultBackoff.first);
    auto moment = runtime_.sleep_for(kDefaultBackoff.after(pauses, runtime_.random()));
    auto news = news_.wait();
    (void)co_await when_any(moment, news);
    co_return !over_;
}

void Patience::end() {
    over_ = true;
    news_.notify_all();
}

}  // namespace ottla::node
