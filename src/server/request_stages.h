// SPDX-License-Identifier: Apache-2.0
// Where the time of a request goes on one shard, for the five kinds of request that carry the load.
//
//   queue            from the start of the event loop's turn that read it until its handler starts
//   disk             Produce: until the records are durable on the leader. Fetch: reading them
//   replication      Produce: from then until the followers have them
//   records          Fetch: the wait for records
//   response_queue   the response waits behind earlier ones of its connection
//   sending          the socket takes the response
//
// As in Kafka, a wait behind an earlier request of the same connection or for a quota is not counted.
// Only a read or a write of a socket looks at the precise clock. Everything else uses Runtime::now.
#pragma once

#include <string_view>

#include "ottla/metrics.h"
#include "ottla/precise_clock.h"
#include "server/request_class.h"

namespace ottla::server {

/// Each pair is registered once for a shard. `request` is Kafka's name, such as FetchConsumer.
Histogram& stage_histogram(Metrics& metrics, std::string_view request, std::string_view stage);

/// The stages that a connection sees.
struct ConnectionStages {
    ConnectionStages(Metrics& metrics, std::string_view request);

    Histogram& queue;
    Histogram& response_queue;
    Histogram& sending;
    Histogram& total;
};

class FetchStages {
public:
    FetchStages(Metrics& metrics, std::string_view request);

    /// `reading` is a part of `total`.
    void observe(Duration total, Duration reading) {
        disk_.observe(reading);
        records_.observe(total - reading);
    }

private:
    Histogram& disk_;
    Histogram& records_;
};

class RequestStages {
public:
    RequestStages(Runtime& runtime, Metrics& metrics);

    /// Null for a kind of request that is not timed.
    [[nodiscard]] const ConnectionStages* of(int16_t api_key,
                                             broker::RequestClass request_class) const;
    [[nodiscard]] Instant now() const {
        return clock_ != nullptr ? clock_->precise_now() : runtime_.now();
    }

private:
    const Runtime& runtime_;
    const PreciseClock* clock_;
    ConnectionStages produce_;
    ConnectionStages consumer_fetch_;
    ConnectionStages follower_fetch_;
    ConnectionStages metadata_;
    ConnectionStages offset_commit_;
};

}  // namespace ottla::server
