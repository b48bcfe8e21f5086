// SPDX-License-Identifier: Apache-2.0
#include "server/frontend.h"

#include "base/settings/admin.h"
#include "base/settings/quotas.h"
#include "config/node_facts.h"
#include "protocol/api_table.h"
#include "server/client_activity.h"
#include "server/client_quotas.h"
#include "server/connection_apis.h"
#include "server/connection_memory.h"
#include "server/request_counters.h"
#include "shard/metadata_view.h"

namespace ottla::server {

namespace {

RateWindows quota_windows(const Settings& settings) {
    return {.count = settings.number(setting::kQuotaWindowNum),
            .span = std::chrono::seconds(settings.number(setting::kQuotaWindowSizeSeconds))};
}

}  // namespace

Frontend::Frontend(const broker::Services& services)
    : Feature(services),
      services_(services),
      client_quotas_(std::make_unique<broker::ClientQuotas>(quota_windows(services.node.settings))),
      memory_(std::make_unique<broker::ConnectionMemory>(
          runtime(), broker::ConnectionMemory::sizes_of(services.node), services.limits)),
      counters_(std::make_unique<RequestCounters>()),
      clients_(std::make_unique<ClientActivity>()),
      lists_clients_(services.node.settings.flag(setting::kOttlaClientListEnable)),
      withdraws_(runtime()) {
    add_apis(*this, connection_apis());
}

Frontend::~Frontend() = default;

void Frontend::add_apis(broker::Feature& feature, std::span<const ApiHandler> rows) {
    for (ApiHandler api : rows) {
        api.feature = &feature;
        api.name = protocol::find_api(static_cast<int16_t>(api.key))->name.data();
        if (api.listeners != Listeners::controller) broker_apis_.add(api);
        if (api.listeners != Listeners::broker) controller_apis_.add(api);
    }
}

void Frontend::set_withdrawn(bool is_withdrawn) {
    is_withdrawn_ = is_withdrawn;
    if (is_withdrawn) withdraws_.notify_all();
}

void Frontend::on_metadata(const metadata::MetadataImage& image) {
    client_quotas_->follow(image);
    // Deleted topics are forgotten once they are the majority, so that a deletion takes constant time on average.
    RequestCounters::Topics& counted = counters_->topics();
    if (counted.size() <= 2 * image.topics.size()) return;
    for (auto at = counted.begin(); at != counted.end();)
        at = image.topic(at->first) == nullptr ? counters_->forget(at) : std::next(at);
}

}  // namespace ottla::server
