// SPDX-License-Identifier: Apache-2.0
// Makes a row of the API table from a typed handler, `Task<Response> handle(Context, Request)`:
//
//   row<handle_list_groups>(0, 5, Flow::pipelined, {Operation::describe, ResourceType::group})
//
// A handler may take the FeatureContext of its feature instead. Handlers start in request order, and must
// have placed what is ordered before their first suspension (request.h). Codes in responses are wire codes;
// an error that an operator should know about is logged by the handler.
//
// One coroutine (`serve_call`) decodes, authorizes, awaits and encodes for every API. A coroutine for
// each would take most of the time that compiling these tables needs. It leaves decoding a large request,
// and encoding its response, to a worker thread.
#pragma once

#include <coroutine>
#include <memory>
#include <optional>

#include "controller/refusal.h"
#include "protocol/codec.h"
#include "protocol/frame.h"
#include "server/api_table.h"
#include "server/context.h"

namespace ottla::server {

/// Bytes behind the body are ignored, as Kafka does.
template <class Request>
Result<Request> decode_body(Buffer body, int16_t version) {
    Request request;
    protocol::Reader reader(std::move(body));
    TRY_STATUS(protocol::decode(reader, version, request));
    return request;
}

/// What the caller lacks for all of the request: a permission on the cluster, or on the one group or transactional
/// id that it is about. Of requests that name several resources the handler judges each.
template <class Request>
std::optional<Error> check_permission(const Context& context, const Request& request) {
    using enum security::ResourceType;
    const auto [operation, type] = context.api.needs;
    constexpr bool kHasError =
        requires(typename Request::Response response) { response.error_code; };
    constexpr bool kOfOneGroup =
        kHasError && requires { request.group_id; } && !requires { request.groups; };
    constexpr bool kOfOneId = kHasError && requires { request.transactional_id.size(); };
    std::string_view name = security::kCluster;
    if constexpr (kOfOneGroup) {
        if (type == group) name = request.group_id;
    }
    if constexpr (kOfOneId) {
        if (type == transactional_id) name = request.transactional_id;
    }
    const bool is_whole =
        type == cluster || (kOfOneGroup && type == group) || (kOfOneId && type == transactional_id);
    if (!is_whole || context.may(operation, type, name)) return std::nullopt;
    return controller::not_authorized(type);
}

/// One request and its handler, without their types.
class Call {
public:
    Call() = default;
    Call(const Call&) = delete;
    Call& operator=(const Call&) = delete;
    virtual ~Call() = default;

    /// `decode` and `encode` use nothing of the shard, so a worker thread may call them.
    virtual Status decode(Buffer body, int16_t version) = 0;
    /// Creates the handler's task. False: the request is not authorized, and the response says so.
    virtual bool prepare(const Context& context) = 0;
    /// Returns the task's coroutine, which resumes `waiter` when it is done.
    virtual std::coroutine_handle<> start(std::coroutine_handle<> waiter) = 0;
    virtual void take_response(const Context& context) = 0;
    /// Also frees the response.
    virtual Answer encode(const Context& context) = 0;

protected:
    static Chain frame_of(const Context& context,
                          const protocol::Layout& layout,
                          const void* response);
};

Task<Answer> serve_call(Context context, Buffer body, std::unique_ptr<Call> call);

template <auto Handler>
class TypedCall;

template <class HandlerContext,
          class Request,
          class Response,
          Task<Response> (*Handler)(HandlerContext, Request)>
class TypedCall<Handler> final : public Call {
public:
    static constexpr protocol::ApiKey kApiKey = Request::kApiKey;

    Status decode(Buffer body, int16_t version) override {
        protocol::Reader reader(std::move(body));
        return protocol::decode_message(reader, version, Request::layout(), &request_);
    }
    bool prepare(const Context& context) override {
        if (const std::optional<Error> denied = check_permission(context, request_)) {
            if constexpr (requires { controller::refuse(request_, *denied); }) {
                response_.emplace(controller::refuse(request_, *denied));
            } else {
                response_.emplace();
            }
            return false;
        }
        task_ = Handler(HandlerContext(context), std::move(request_));
        return true;
    }
    std::coroutine_handle<> start(std::coroutine_handle<> waiter) override {
        return task_.await_suspend(waiter);
    }
    void take_response(const Context& context) override {
        if (!response_) response_.emplace(task_.await_resume());
        context.count_errors(*response_);
    }
    Answer encode(const Context& context) override {
        Answer result{.frame = frame_of(context, Response::layout(), &*response_)};
        if constexpr (requires { response_->throttle_time_ms; }) {
            result.pause = std::chrono::milliseconds(response_->throttle_time_ms);
        }
        response_.reset();
        return result;
    }

private:
    Request request_;
    std::optional<Response> response_;
    Task<Response> task_ = Task<Response>::empty();
};

/// Decodes, calls the handler, encodes.
template <auto Handler>
Task<Answer> handle(Context context, Buffer body) {
    // make_unique would instantiate a unique_ptr for each API.
    return serve_call(context, std::move(body), std::unique_ptr<Call>(new TypedCall<Handler>));
}

template <auto Handler>
constexpr ApiHandler row(int16_t min_version,
                         int16_t max_version,
                         Flow flow,
                         security::Permission needs,
                         Listeners listeners = Listeners::broker) {
    return {TypedCall<Handler>::kApiKey,
            min_version,
            max_version,
            min_version,
            flow,
            needs,
            handle<Handler>,
            listeners};
}

}  // namespace ottla::server
