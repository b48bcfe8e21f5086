// SPDX-License-Identifier: Apache-2.0
// ApiTable: the APIs that one kind of listener serves, one row each. Features supply the rows (api_row.h).
// ApiVersions is made from the table, so only what works is advertised. The one exception is Kafka's own:
// Produce is advertised from version 0 and served from 3.
#pragma once

#include <span>
#include <vector>

#include "ottla/buffer.h"
#include "ottla/task.h"
#include "protocol/api_key.h"
#include "server/request.h"
#include "server/row_permission.h"

namespace ottla::broker {
class Feature;
}  // namespace ottla::broker

namespace ottla::server {

class Context;

/// A controller listener serves what nodes ask each other, and what administrators may ask a
/// controller directly (KIP-919).
enum class Listeners : uint8_t { broker, controller, both };

struct ApiHandler {
    protocol::ApiKey key;
    int16_t min_version;
    int16_t max_version;
    int16_t advertised_min;
    Flow flow;
    /// What a caller needs for all of it; with resources of its own, for each of them.
    RowPermission needs;
    Task<Answer> (*serve)(Context context, Buffer body);
    Listeners listeners = Listeners::broker;
    /// Its time counts against the request quota, unless its handler finds that another broker asks.
    bool is_charged = true;
    /// This shard's instance of the feature that added the row.
    broker::Feature* feature = nullptr;
    /// For ottla/activity.h; the front end sets it.
    const char* name = "request";
};

class ApiTable {
public:
    /// CHECKs that the key is new. Invalidates pointers to rows.
    void add(const ApiHandler& api);
    /// Null if that API is not served.
    [[nodiscard]] const ApiHandler* find(int16_t key) const;
    /// In the order of the keys.
    [[nodiscard]] std::span<const ApiHandler> rows() const { return rows_; }

private:
    std::vector<ApiHandler> rows_;
};

}  // namespace ottla::server
