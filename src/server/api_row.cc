// SPDX-License-Identifier: Apache-2.0
#include "server/api_row.h"

#include "ottla/workers.h"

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

/// The time counts against the request quota.
template <class Function>
Task<std::invoke_result_t<Function&>> run_counted_on_worker(Context context, Function function) {
    Runtime& runtime = context.runtime();
    Duration work{};
    auto timed = [&] {
        const Instant began = precise_now(runtime);
        auto result = function();
        work = precise_now(runtime) - began;
        return result;
    };
    auto result = co_await run_on_worker(runtime, timed);
    context.count_work(work);
    co_return result;
}

}  // namespace

Chain Call::frame_of(const Context& context, const protocol::Layout& layout, const void* response) {
    protocol::Writer out;
    protocol::Writer::Hole length = out.hole();
    protocol::encode_response_header(out, context.api.key, context.version(),
                                     context.header.correlation_id);
    protocol::encode_message(out, context.version(), layout, response, *context.encoded_elements);
    length.fill(static_cast<int32_t>(out.size() - sizeof(int32_t)));
    return out.finish();
}

Task<Answer> serve_call(Context context, Buffer body, std::unique_ptr<Call> call) {
    protocol::EncodedElements encoded;
    context.encoded_elements = &encoded;
    // A pipelined request must reach its handler before the next one starts.
    const bool uses_worker = context.runs_alone && body.size() > protocol::kLargeMessageBytes;
    auto decode = [&] { return call->decode(std::move(body), context.version()); };
    Status decoded;
    if (uses_worker) {
        decoded = co_await run_counted_on_worker(context, decode);
    } else {
        decoded = decode();
    }
    if (!decoded) co_return Answer::closing(decoded.error().detail);
    if (call->prepare(context)) {
        AwaitHandler handler{*call};
        co_await handler;
    }
    call->take_response(context);
    auto encode = [&] { return call->encode(context); };
    if (!uses_worker) co_return encode();
    co_return co_await run_counted_on_worker(context, encode);
}

}  // namespace ottla::server
