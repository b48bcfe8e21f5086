// SPDX-License-Identifier: Apache-2.0
// Call: one request of the REST API while it runs, and the handlers of the routes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/background.h"
#include "contracts/schema_registry.h"
#include "features/rest/delivery.h"
#include "features/rest/embedded.h"
#include "features/rest/leaders.h"
#include "features/rest/producer_pool.h"
#include "http/message.h"
#include "metadata/image.h"
#include "security/permission.h"

namespace ottla::rest {

/// What the calls of a shard share.
struct Shared {
    server::Frontend& frontend;
    broker::SchemaRegistry& registry;
    Leaders leaders;
    /// Its waits end when the broker stops.
    Background background;
    /// Parsed and converted records take many times the memory of a request, so these bound the calls that hold some.
    Budget produced_bytes;
    Budget reads;
    ProducerPool producers{frontend, leaders, background};
};

using BodyTask = Task<ApiResult<std::string>>;

struct Call {
    Shared& shared;
    const http::Request& request;
    /// Without a name and parameters.
    broker::ConsoleCall user;
    /// Of the records in the request or the response.
    Format format = Format::binary;
    /// What the path names.
    metadata::TopicPtr topic{};
    std::optional<int32_t> partition{};
    /// HTTP cannot tell a client to pause, so the response of a user above a quota waits for so long.
    Duration throttle{};
    /// Of a response with the handler's body.
    int status = 200;

    [[nodiscard]] const broker::Services& services() const { return shared.frontend.services(); }
    [[nodiscard]] Runtime& runtime() const { return shared.frontend.runtime(); }
    [[nodiscard]] bool may(security::Operation operation, std::string_view name) const;
    /// Authorizes, and finds the topic and the partition.
    ApiResult<void> open_topic(security::Operation operation);
    /// By the current metadata.
    [[nodiscard]] BrokerId leader_of(int32_t index) const;
    /// Fails at the deadline, or if the broker stops.
    [[nodiscard]] Task<Status> back_off(Duration span, Instant deadline) const;

    /// Registers a schema for the topic's keys or values.
    [[nodiscard]] Task<ApiResult<RegisteredSchema>> register_schema(size_t field,
                                                                    std::string text) const;
    [[nodiscard]] Task<ApiResult<RegisteredSchema>> find_schema(size_t field,
                                                                schemas::SchemaTag tag) const;
};

web::ApiError kafka_error(const Error& error);

// topics.cc
BodyTask list_brokers(Call& call);
BodyTask list_topics(Call& call);
BodyTask get_topic(Call& call);
BodyTask get_partitions(Call& call);
BodyTask get_offsets(Call& call);
// produce.cc
BodyTask produce_records(Call& call);
// read.cc
BodyTask read_records(Call& call);

}  // namespace ottla::rest
