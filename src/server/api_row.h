// SPDX-License-Identifier: Apache-2.0
// Makes a row of the API table from a typed handler, `Task<Response> handle(Context, Request)`:
//
//   row<handle_heartbeat>(0, 4, Flow::pipelined, kTableChecks<Operation::read, ResourceType::group>)
//
// A handler may take the FeatureContext of its feature instead. Handlers start in request order, and must
// have placed what is ordered before their first suspension (request.h). Codes in responses are wire codes;
// an error that an operator should know about is logged by the handler.
//
// One coroutine (`serve_call`) decodes, authorizes, awaits and encodes for every API. A coroutine for
// each would take most of the time that compiling these tables needs. It leaves decoding a large request,
// and encoding its response, to a worker thread.
#pragma once

#include <concepts>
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

/// The table can check a request that is about exactly one resource of the type, and that can be refused as a whole.
template <class Request, security::ResourceType Type>
concept CheckableByTable =
    requires(const Request& request, const Error& why) { controller::refuse(request, why); } &&
    (Type == security::ResourceType::cluster ||
     (Type == security::ResourceType::group &&
      std::same_as<decltype(Request::group_id), std::string> && !requires { &Request::groups; }) ||
     (Type == security::ResourceType::transactional_id &&
      std::same_as<decltype(Request::transactional_id), std::string>));

/// The table checks every request that it can, and the handler all others.
template <class Request, class Check>
inline constexpr bool kCheckFits = std::same_as<Check, NeedsNoAcl>;
template <class Request, security::Operation Op, security::ResourceType Type>
inline constexpr bool kCheckFits<Request, TableChecks<Op, Type>> = CheckableByTable<Request, Type>;
template <class Request, security::Operation Op, security::ResourceType Type>
inline constexpr bool kCheckFits<Request, HandlerChecks<Op, Type>> =
    !CheckableByTable<Request, Type>;

/// Returns the response for a caller that lacks the permission.
template <class Request, security::Operation Op, security::ResourceType Type>
std::optional<typename Request::Response> refuse_unauthorized(const Context& context,
                                                              const Request& request,
                                                              TableChecks<Op, Type> /*check*/) {
    std::string_view name = security::kCluster;
    if constexpr (Type == security::ResourceType::group) name = request.group_id;
    if constexpr (Type == security::ResourceType::transactional_id) name = request.transactional_id;
    if (context.may(Op, Type, name)) return std::nullopt;
    return controller::refuse(request, controller::not_authorized(Type));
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

template <auto Handler, class Check>
class TypedCall;

template <class HandlerContext,
          class Request,
          class Response,
          Task<Response> (*Handler)(HandlerContext, Request),
          class Check>
class TypedCall<Handler, Check> final : public Call {
    static_assert(kCheckFits<Request, Check>,
                  "a request about one resource needs kTableChecks, and any other kHandlerChecks");

public:
    static constexpr protocol::ApiKey kApiKey = Request::kApiKey;

    Status decode(Buffer body, int16_t version) override {
        protocol::Reader reader(std::move(body));
        return protocol::decode_message(reader, version, Request::layout(), &request_);
    }
    bool prepare(const Context& context) override {
        if constexpr (!std::convertible_to<Check, RowPermission>) {
            response_ = refuse_unauthorized(context, request_, Check{});
            if (response_) return false;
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

/// Decodes, checks the permission if `Check` is a TableChecks, calls the handler, encodes.
template <auto Handler, class Check>
Task<Answer> handle(Context context, Buffer body) {
    // make_unique would instantiate a unique_ptr for each API.
    return serve_call(context, std::move(body),
                      std::unique_ptr<Call>(new TypedCall<Handler, Check>));
}

/// For the rest of the server, the check is part of the row's function.
template <security::Operation Op, security::ResourceType Type>
constexpr RowPermission permission_of(TableChecks<Op, Type> /*check*/) {
    return kHandlerChecks<Op, Type>;
}
constexpr RowPermission permission_of(RowPermission needs) { return needs; }

template <auto Handler, class Check>
constexpr ApiHandler row(int16_t min_version,
                         int16_t max_version,
                         Flow flow,
                         Check check,
                         Listeners listeners = Listeners::broker) {
    return {TypedCall<Handler, Check>::kApiKey,
            min_version,
            max_version,
            min_version,
            flow,
            permission_of(check),
            handle<Handler, Check>,
            listeners};
}

}  // namespace ottla::server
