// SPDX-License-Identifier: Apache-2.0
// The registry's HTTP API as a function of a state: a call goes in, and a response comes out with the records that must be
// committed before it is sent. It does not change the state, so it runs on any thread.
// pure
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "contracts/schema_registry.h"
#include "features/registry/api/permissions.h"
#include "features/registry/state/schema_cache.h"
#include "features/registry/state/topic_records.h"

namespace ottla::registry {

// Confluent's error codes.
inline constexpr int kSubjectNotFound = 40401;
inline constexpr int kVersionNotFound = 40402;
inline constexpr int kSchemaNotFound = 40403;
inline constexpr int kSubjectSoftDeleted = 40404;
inline constexpr int kSubjectNotSoftDeleted = 40405;
inline constexpr int kVersionSoftDeleted = 40406;
inline constexpr int kVersionNotSoftDeleted = 40407;
inline constexpr int kConfigNotFound = 40408;
inline constexpr int kModeNotFound = 40409;
inline constexpr int kIncompatibleSchema = 40901;
inline constexpr int kInvalidVersion = 42202;
inline constexpr int kInvalidCompatibility = 42203;
inline constexpr int kInvalidMode = 42204;
inline constexpr int kNotPermitted = 42205;
inline constexpr int kReferenceExists = 42206;
inline constexpr int kInvalidSubject = 42208;
inline constexpr int kSchemaTooLarge = 42209;
inline constexpr int kContextNotEmpty = 42211;
inline constexpr int kStoreFailed = 50001;
inline constexpr int kStoreTimeout = 50002;
inline constexpr int kForwardingFailed = 50003;
inline constexpr int kNoLeader = 50004;
/// Not an error for the client: a later Stage has to run the call.
inline constexpr int kNeedsLaterStage = 0;

/// Where a call runs.
enum class Stage : uint8_t {
    shard,   ///< only a short lookup
    reader,  ///< a worker of any node; it checks all permissions before it passes a change on
    writer,  ///< a worker of the leader of `_schemas`
};

/// How recent a state must be for a successful response. An error always needs the current one.
enum class Freshness : uint8_t {
    none,  ///< it reads no state
    any,   ///< an id never changes its meaning
    current_if_available,
    current,
};

struct ApiOptions {
    std::string default_level = "BACKWARD";
    std::string cluster_id{};
    size_t max_record_bytes = SIZE_MAX;
    size_t max_state_bytes = SIZE_MAX;
    /// Every subject is in mode IMPORT.
    bool imports = false;
};

struct Route;

/// It refers to its call.
struct Request {
    const Route* route = nullptr;
    std::vector<std::string> captures;
    /// From the prefix `/contexts/NAME`.
    std::optional<std::string> context;
    std::string_view query;
    std::string_view body;
    Freshness freshness = Freshness::current;
    bool needs_cache = false;
};

struct Environment {
    const State& state;
    const ApiOptions& options;
    Permissions& permissions;
    Stage stage;
    /// Null unless the request needs it and runs on a worker.
    SchemaCache* cache;
};

struct Outcome {
    /// The body of the response. Empty for status 204.
    ApiResult<std::string> result;
    /// Only in Stage::writer, and only with a success.
    std::vector<TopicRecord> records{};
    /// False if a newer state could find another schema for the same id, in another context.
    bool is_lasting = true;

    [[nodiscard]] bool needs_later_stage() const {
        return !result && result.error().code == kNeedsLaterStage;
    }
};

ApiResult<Request> route_call(const broker::RegistryCall& call);
Outcome execute(const Request& request, const Environment& environment);
broker::RegistryResponse to_response(ApiResult<std::string> result);

}  // namespace ottla::registry
