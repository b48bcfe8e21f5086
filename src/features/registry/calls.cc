// SPDX-License-Identifier: Apache-2.0
#include "features/registry/calls.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
#include <utility>

#include "audit/queue.h"
#include "base/printable.h"
#include "config/http_listeners.h"
#include "contracts/schema_validation.h"
#include "metadata/extensions.h"
#include "ottla/log.h"
#include "ottla/workers.h"
#include "shard/metadata_view.h"

namespace ottla::registry {

namespace {

constexpr Duration kReadTimeout = std::chrono::seconds(5);
constexpr Duration kChangeTimeout = std::chrono::seconds(10);
/// After so long without the leader, this node's own state serves what it can.
constexpr Duration kFallbackDelay = std::chrono::seconds(1);

std::unexpected<web::ApiError> store_error(const Error& error) {
    switch (error.code) {
        case ErrorCode::request_timed_out:
            return api_error(kStoreTimeout, "The operation timed out: " + error.detail);
        case ErrorCode::network_exception:
            return api_error(kStoreTimeout,
                             "The outcome of the operation is unknown: " + error.detail);
        case ErrorCode::unsupported_version:
        case ErrorCode::broker_not_available:
            return api_error(
                kForwardingFailed,
                "Cannot forward the request to the leader of _schemas: " + error.detail);
        case ErrorCode::not_leader_or_follower:
        case ErrorCode::leader_not_available:
            return api_error(kNoLeader, "The leader is not known: " + error.detail);
        default: return api_error(kStoreFailed, "Error in the store: " + error.detail);
    }
}

/// Clients believe these, and do not retry.
bool reports_missing(const Outcome& outcome) {
    const int code = outcome.result ? 0 : outcome.result.error().code;
    return code == kSubjectNotFound || code == kVersionNotFound || code == kSchemaNotFound;
}

/// The id of a registration or the code of an error, without a parse.
std::string_view first_member(std::string_view body) {
    return body.empty() ? body : body.substr(1, body.find(',') - 1);
}

}  // namespace

Calls::Calls(server::Frontend& frontend, Store& store, ChangeQueue& changes)
    : frontend_(frontend),
      services_(frontend.services()),
      runtime_(frontend.runtime()),
      has_listener_(has_listener(services_.node.settings, broker::kRegistryListener)),
      store_(store),
      changes_(changes),
      cache_(services_.node.memory.http_bytes / 4),
      cache_lock_(runtime_, 1),
      list_lock_(runtime_, 1) {}

bool Calls::is_enabled() const {
    return services_.node.is_broker &&
           (has_listener_ || metadata::has_schema_registry(services_.metadata.image()));
}

Task<broker::RegistryResponse> Calls::call(broker::RegistryCall call) {
    if (!is_enabled())
        co_return to_response(
            api_error(503, "The schema registry is off (schema.registry.listener)"));
    const bool is_dry_run = call.method.starts_with(broker::kDryRunMethodPrefix);
    if (is_dry_run) call.method.erase(0, broker::kDryRunMethodPrefix.size());
    const ApiResult<Request> request = route_call(call);
    if (!request) co_return to_response(std::unexpected(request.error()));
    Evaluation evaluation = co_await read(call, *request);
    record_decisions(call, evaluation);
    if (!evaluation.outcome.needs_later_stage())
        co_return to_response(std::move(evaluation.outcome.result));
    if (is_dry_run) call.method.insert(0, broker::kDryRunMethodPrefix);
    broker::RegistryResponse response = co_await change(call);
    if (!is_dry_run) record_change(call, response);
    co_return response;
}

Task<broker::RegistryResponse> Calls::call_as_mirror(broker::RegistryCall call) {
    // That also creates the topic.
    const Result<Snapshot> caught_up = co_await store_.catch_up(runtime_.now() + kReadTimeout);
    if (!caught_up) co_return to_response(store_error(caught_up.error()));
    call.method.insert(0, kMirrorMethodPrefix);
    co_return co_await change(call);
}

Task<Calls::Evaluation> Calls::read(const broker::RegistryCall& call, const Request& request) {
    if (request.freshness == Freshness::none)
        co_return co_await evaluate(call, request, Stage::shard);
    if (request.freshness == Freshness::any && store_.state()) {
        Evaluation known = co_await evaluate(call, request, Stage::shard);
        if (known.outcome.needs_later_stage())
            known = co_await evaluate(call, request, Stage::reader);
        if ((known.outcome.result && known.outcome.is_lasting) ||
            services_.node.faults.planted("read-stale-schemas"))
            co_return known;
    }
    const Instant deadline = runtime_.now() + kReadTimeout;
    Result<Snapshot> caught_up = co_await store_.catch_up(runtime_.now() + kFallbackDelay);
    if (!caught_up && request.freshness != Freshness::current && store_.state()) {
        Evaluation known = co_await evaluate(call, request, Stage::reader);
        if (known.outcome.result) co_return known;
    }
    if (!caught_up) caught_up = co_await store_.catch_up(deadline);
    if (!caught_up) co_return Evaluation{{store_error(caught_up.error())}};
    Evaluation evaluation = co_await evaluate(call, request, Stage::reader);
    if (!reports_missing(evaluation.outcome)) co_return evaluation;
    const StatePtr evaluated = caught_up->state;
    const Status confirmed = co_await changes_.confirm_leader(deadline);
    if (!confirmed) co_return Evaluation{{store_error(confirmed.error())}};
    caught_up = co_await store_.catch_up(std::max(deadline, runtime_.now() + kFallbackDelay));
    if (!caught_up) co_return Evaluation{{store_error(caught_up.error())}};
    if (caught_up->state == evaluated) co_return evaluation;
    co_return co_await evaluate(call, request, Stage::reader);
}

std::shared_ptr<const security::Authorizer> Calls::shared_authorizer() {
    const security::Authorizer* const own = services_.metadata.access().authorizer();
    const auto& acls = services_.metadata.image().acls;
    if (own != nullptr &&
        (!authorizer_ || !copied_acls_.is_same(acls) || authorizer_->policy() != own->policy())) {
        authorizer_ = std::make_shared<const security::Authorizer>(*own);
        copied_acls_ = acls;
    }
    return authorizer_;
}

Task<Calls::Evaluation> Calls::evaluate(const broker::RegistryCall& call,
                                        const Request& request,
                                        Stage stage) {
    if (!options_) options_ = api_options(services_);
    const auto run = [&](const State& state, const security::Authorizer* authorizer,
                         SchemaCache* cache) {
        Permissions permissions(authorizer, {call.principal, call.host});
        Outcome outcome = execute(request, {state, *options_, permissions, stage, cache});
        return Evaluation{std::move(outcome), std::move(permissions.decisions())};
    };
    if (request.freshness == Freshness::none) co_return run(State(), nullptr, nullptr);
    if (stage == Stage::shard)
        co_return run(*store_.state(), services_.metadata.access().authorizer(), nullptr);
    Budget& lock = request.needs_cache ? cache_lock_ : list_lock_;
    auto take = lock.take(1);
    auto timed = with_deadline(runtime_, take, runtime_.now() + kChangeTimeout);
    const Status locked = co_await timed;
    if (!locked) co_return Evaluation{{api_error(503, "Too many requests are waiting; try again")}};
    auto work = [&, state = store_.state(), authorizer = shared_authorizer()] {
        return run(*state, authorizer.get(), request.needs_cache ? &cache_ : nullptr);
    };
    Evaluation evaluation = co_await run_on_worker(runtime_, work);
    lock.give_back(1);
    co_return evaluation;
}

Task<broker::RegistryResponse> Calls::change(const broker::RegistryCall& call) {
    Result<broker::RegistryResponse> response =
        co_await changes_.submit(call, runtime_.now() + kChangeTimeout);
    if (!response) co_return to_response(store_error(response.error()));
    (void)co_await store_.catch_up(runtime_.now() + kReadTimeout);
    co_return *std::move(response);
}

Task<Result<schemas::SchemaPtr>> Calls::parse(std::string subject, int32_t version) {
    const StatePtr state = store_.state();
    const Version* const found = state ? state->find(subject, version, Visibility::all) : nullptr;
    if (found == nullptr) co_return fail(ErrorCode::not_found, "the schema was just deleted");
    CO_TRY_STATUS(co_await cache_lock_.take(1));
    auto work = [&] { return cache_.parse(*state, *found); };
    const ApiResult<schemas::SchemaPtr> schema = co_await run_on_worker(runtime_, work);
    cache_lock_.give_back(1);
    if (!schema) co_return fail(ErrorCode::malformed, schema.error().message);
    co_return *schema;
}

void Calls::record_decisions(const broker::RegistryCall& call, const Evaluation& evaluation) const {
    if (frontend_.audit() == nullptr) return;
    for (const Permissions::Decision& made : evaluation.decisions) {
        const audit::Decision decision{.actor = {call.principal, call.host},
                                       .listener = broker::kRegistryListener.name,
                                       .operation = made.operation,
                                       .type = made.type,
                                       .resource = made.resource,
                                       .allowed = made.is_allowed,
                                       .http_api = "SchemaRegistry"};
        frontend_.audit()->record(decision, services_.metadata.access().authorizer(),
                                  runtime_.wall_time());
    }
}

void Calls::record_change(const broker::RegistryCall& call,
                          const broker::RegistryResponse& response) const {
    const bool is_done = response.status < 400;
    // The response says what was changed. Of a registration, the id is enough.
    const std::string_view result =
        is_done && call.method != "POST" ? response.body : first_member(response.body);
    const std::string request = printable(call.target, audit::kMaxValueBytes / 2) +
                                (is_done ? " " + printable(result, audit::kMaxValueBytes / 4) : "");
    const audit::ConsoleChange change{
        {call.principal, call.host}, call.method, request, is_done ? "" : result, "registry"};
    if (frontend_.audit() != nullptr) frontend_.audit()->record(change, runtime_.wall_time());
    if (is_done)
        services_.log.write(LogLevel::info,
                            fmt::format("schema registry: {} {} by {} from {}", call.method,
                                        request, in_quotes(call.principal), call.host));
}

}  // namespace ottla::registry
