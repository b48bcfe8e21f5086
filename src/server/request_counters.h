// SPDX-License-Identifier: Apache-2.0
// RequestCounters: what the requests on one shard's connections did, by topic, API and error code. They are plain
// counters that only their shard touches. A request costs one lookup for each partition that had records or an error.
//
// Bounds: topics and partitions are counted only if they exist, and forgotten after their deletion. The other keys are
// API keys, error codes, and configured listeners and mechanisms. pure
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "ottla/result.h"
#include "protocol/api_key.h"
#include "shard/placement.h"

namespace ottla::protocol {
struct Layout;
}  // namespace ottla::protocol

namespace ottla::server {

/// Of clients; replication is not in it. Bytes are those of record batches, as they are stored.
struct TrafficCounts {
    uint64_t bytes_in = 0;
    uint64_t records_in = 0;
    uint64_t bytes_out = 0;
    uint64_t records_out = 0;
    uint64_t rejected_produces = 0;
    uint64_t rejected_fetches = 0;
    /// Partitions of requests that carried records.
    uint64_t produces = 0;
    uint64_t fetches = 0;
    /// The rejections that Kafka counts as failures. Those after a leader change, for example, are routine.
    uint64_t failed_produces = 0;
    uint64_t failed_fetches = 0;

    static TrafficCounts rejected_produce(ErrorCode code);
    static TrafficCounts rejected_fetch(ErrorCode code);
    TrafficCounts& operator+=(const TrafficCounts& other);
};

struct Throttling {
    uint64_t requests = 0;
    Duration time{};
};

struct ApiCounts {
    /// By API and error code.
    std::map<std::pair<protocol::ApiKey, int16_t>, uint64_t> errors;
    std::map<protocol::ApiKey, Throttling> throttling;
    /// By listener and mechanism.
    std::map<std::pair<std::string, std::string>, uint64_t> failed_logins;
};

class RequestCounters {
public:
    /// By topic id and then by partition.
    using Topics = std::map<Uuid, std::vector<TrafficCounts>>;

    /// The partition exists.
    void add_traffic(const broker::PartitionKey& key, const TrafficCounts& counts);
    [[nodiscard]] Topics& topics() { return topics_; }
    /// Its counts stay in `total`. Returns the next topic.
    Topics::iterator forget(Topics::iterator topic) { return topics_.erase(topic); }
    /// Of all topics since the start, so it never falls.
    [[nodiscard]] const TrafficCounts& total() const { return total_; }

    void count_error(protocol::ApiKey api, int16_t code);
    /// The number of errors since the last call, and the last code. Codes that are normal steps of a protocol, such as
    /// those of a group join, are left out.
    std::pair<uint64_t, int16_t> take_errors() { return std::exchange(uncharged_, {}); }
    /// Counts every error code in a response of that version.
    void count_errors(protocol::ApiKey api,
                      int16_t version,
                      const protocol::Layout& layout,
                      const void* response);
    void count_throttling(protocol::ApiKey api, Duration time);
    void count_failed_login(const std::string& listener, const std::string& mechanism) {
        ++apis_.failed_logins[{listener, mechanism}];
    }
    [[nodiscard]] const ApiCounts& apis() const { return apis_; }

private:
    Topics topics_;
    TrafficCounts total_;
    ApiCounts apis_;
    std::pair<uint64_t, int16_t> uncharged_;
};

}  // namespace ottla::server
