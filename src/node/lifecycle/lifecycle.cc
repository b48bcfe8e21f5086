// SPDX-License-Identifier: Apache-2.0
#include "node/lifecycle/lifecycle.h"

#include <fmt/format.h>

#include <utility>

namespace ottla::node {

void Lifecycle::fail_with(Error why) {
    if (failure_) return;
    if (why.code == ErrorCode::rebootstrap_required) {
        log_.write(LogLevel::warning, fmt::format("this node restarts itself: {}", why.detail));
    } else {
        log_.write(LogLevel::error, fmt::format("this node cannot continue: {}", why.detail));
    }
    failure_ = std::move(why);
    retries_.end();  // A start that is under way ends too.
    interrupted_.notify_all();
}

Task<Error> Lifecycle::failed() {
    while (!failure_ && !is_stopping_) (void)co_await interrupted_.wait();
    if (failure_) co_return *failure_;
    co_return Error{ErrorCode::cancelled, "the node was stopped"};
}

void Lifecycle::begin_stopping() {
    is_stopping_ = true;
    retries_.end();
    interrupted_.notify_all();
}

Task<> Lifecycle::sleep_for(Duration span) {
    auto sleep = runtime().sleep_for(span);
    auto interruption = interrupted_.wait();
    co_await when_any(sleep, interruption);
}

}  // namespace ottla::node
