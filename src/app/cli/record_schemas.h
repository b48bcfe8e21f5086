// SPDX-License-Identifier: Apache-2.0
// The conversions between JSON and the formats of a schema registry, for `ottla produce` and
// `ottla consume`.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "app/cli/cli.h"
#include "app/cli/record_text.h"
#include "app/cli/repeated_notices.h"
#include "client/consumer.h"
#include "client/record_decoder.h"

namespace ottla::app {

class RecordEncoding {
public:
    Status take_options(Arguments& arguments);
    /// Fetches the schemas, if any were requested.
    Task<Status> load(Session session, std::string topic);

    [[nodiscard]] JsonParts parts() const { return {key_.is_enabled, value_.is_enabled}; }
    /// A null key or value stays null.
    Status encode(InputRecord& record) const;

private:
    struct Side {
        Status take_options(Arguments& arguments, std::string_view flag);
        Task<Status> load(client::SchemaClient& registry, std::string topic);

        std::string name;
        bool is_enabled = false;
        std::optional<std::string> subject;
        std::optional<int64_t> version;
        std::optional<int64_t> id;
        std::optional<std::string> message;
        schemas::SchemaPtr schema;
        schemas::MessagePath path;
    };

    std::optional<std::string> urls_;
    schemas::Unions unions_ = schemas::Unions::plain;
    Side key_{"key"};
    Side value_{"value"};
};

/// A key or value without a schema id stays as it is. So does one that cannot be decoded, which is
/// reported and makes the command fail at its end.
class RecordDecoding {
public:
    Status take_options(Arguments& arguments);
    Task<Status> open(Session session);
    /// Fetches the schemas that the records need.
    Task<Status> load(std::string topic, std::span<const client::ConsumedRecord> records);
    /// Nothing if the key or value stays as it is.
    std::optional<std::string> decode(const std::string& topic,
                                      const client::ConsumedRecord& record,
                                      bool is_key);
    /// Call it before the session ends.
    Status close();

private:
    bool is_enabled_ = false;
    schemas::Unions unions_ = schemas::Unions::plain;
    std::optional<std::string> urls_;
    std::unique_ptr<client::SchemaClient> registry_;
    std::optional<client::RecordDecoder> decoder_;
    RepeatedNotices notices_;
    int64_t failures_ = 0;
};

}  // namespace ottla::app
