// SPDX-License-Identifier: Apache-2.0
#include "server/request_stages.h"

#include <fmt/format.h>

#include "protocol/api_key.h"

namespace ottla::server {

Histogram& stage_histogram(Metrics& metrics, std::string_view request, std::string_view stage) {
    return metrics.histogram("ottla_request_stage_duration_seconds",
                             "Time that a request spent in one stage.",
                             fmt::format(R"(request="{}",stage="{}")", request, stage));
}

ConnectionStages::ConnectionStages(Metrics& metrics, std::string_view request)
    : queue(stage_histogram(metrics, request, "queue")),
      response_queue(stage_histogram(metrics, request, "response_queue")),
      sending(stage_histogram(metrics, request, "sending")),
      total(metrics.histogram("ottla_response_duration_seconds",
                              "Time from the arrival of a request until its response was sent.",
                              fmt::format(R"(request="{}")", request))) {}

FetchStages::FetchStages(Metrics& metrics, std::string_view request)
    : disk_(stage_histogram(metrics, request, "disk")),
      records_(stage_histogram(metrics, request, "records")) {}

RequestStages::RequestStages(Runtime& runtime, Metrics& metrics)
    : runtime_(runtime),
      clock_(dynamic_cast<const PreciseClock*>(&runtime)),
      produce_(metrics, "Produce"),
      consumer_fetch_(metrics, "FetchConsumer"),
      follower_fetch_(metrics, "FetchFollower"),
      metadata_(metrics, "Metadata"),
      offset_commit_(metrics, "OffsetCommit") {}

const ConnectionStages* RequestStages::of(int16_t api_key,
                                          broker::RequestClass request_class) const {
    switch (static_cast<protocol::ApiKey>(api_key)) {
        case protocol::ApiKey::produce: return &produce_;
        case protocol::ApiKey::fetch:
            return request_class == broker::RequestClass::replication ? &follower_fetch_
                                                                      : &consumer_fetch_;
        case protocol::ApiKey::metadata: return &metadata_;
        case protocol::ApiKey::offset_commit: return &offset_commit_;
        default: return nullptr;
    }
}

}  // namespace ottla::server
