// SPDX-License-Identifier: Apache-2.0
#include "server/frontend.h"

#include "base/settings/quotas.h"
#include "config/node_facts.h"
#include "server/client_quotas.h"
#include "server/connection_apis.h"
#include "server/connection_memory.h"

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
      withdraws_(runtime()) {
    add_apis(*this, connection_apis());
}

Frontend::~Frontend() = default;

void Frontend::add_apis(broker::Feature& feature, std::span<const ApiHandler> rows) {
    for (ApiHandler api : rows) {
        api.feature = &feature;
        if (api.listeners != Listeners::controller) broker_apis_.add(api);
        if (api.listeners != Listeners::broker) controller_apis_.add(api);
    }
}

void Frontend::set_withdrawn(bool is_withdrawn) {
    is_withdrawn_ = is_withdrawn;
    if (is_withdrawn) withdraws_.notify_all();
}

void Frontend::on_metadata(const metadata::MetadataImage& image) { client_quotas_->follow(image); }

}  // namespace ottla::server
