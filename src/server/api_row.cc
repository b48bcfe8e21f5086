// SPDX-License-Identifier: Apache-2.0
#include "server/api_row.h"

namespace ottla::server {

namespace {

struct AwaitHandler {
    Call& call;

    [[nodiscard]] static bool await_ready() noexcept { return false; }
    [[nodiscard]] std::coroutine_handle<> await_suspend(std::coroutine_handle<> waiter) const {
        return call.start(waiter);
    }
    static void await_resume() noexcept {}
};

}  // namespace

Task<Answer> serve_call(Context context, Buffer body, std::unique_ptr<Call> call) {
    std::optional<Answer> rejected = call->prepare(context, std::move(body));
    if (rejected) co_return *std::move(rejected);
    AwaitHandler handler{*call};
    co_await handler;
    co_return call->finish(context);
}

}  // namespace ottla::server
