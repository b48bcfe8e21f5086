// SPDX-License-Identifier: Apache-2.0
#include "shard/controller_client.h"

#include <algorithm>

namespace ottla::broker {

Task<Result<Buffer>> ControllerClient::send_encoded(controller::ControllerAsk request) {
    auto work = [held = std::move(request)](ControllerClient& there) mutable {
        return there.link_->ask(std::move(held));
    };
    return on(router().control(), std::move(work));
}

Task<BrokerEpoch> ControllerClient::broker_epoch() {
    if (runtime().shard() == router().control()) co_return link_->broker_epoch();
    auto work = [](ControllerClient& there) { return there.broker_epoch(); };
    co_return co_await on(router().control(), work);
}

Task<NodeReport> ControllerClient::report() {
    if (runtime().shard() == router().control()) co_return link_->report();
    auto work = [](ControllerClient& there) { return there.report(); };
    co_return co_await on(router().control(), work);
}

Task<Status> ControllerClient::assign_directories(std::vector<AssignedLog> logs) {
    auto work = [held = std::move(logs)](ControllerClient& there) mutable {
        return there.link_->assign_directories(std::move(held));
    };
    return on(router().control(), std::move(work));
}

Task<Status> ControllerClient::log_moved(AssignedLog log) {
    if (runtime().shard() != router().control()) {
        auto work = [log](ControllerClient& there) { return there.log_moved(log); };
        co_return co_await on(router().control(), std::move(work));
    }
    link_->log_moved(log);
    co_return Status();
}

Task<Status> ControllerClient::recreate_log(PartitionKey key, LeaderEpoch epoch, bool keeps_old) {
    if (runtime().shard() != router().control()) {
        auto work = [key, epoch, keeps_old](ControllerClient& there) {
            return there.recreate_log(key, epoch, keeps_old);
        };
        co_return co_await on(router().control(), work);
    }
    link_->recreate_log(key, epoch, keeps_old);
    co_return Status();
}

Task<Instant> ControllerClient::metadata_valid_until() {
    if (runtime().shard() == router().control()) co_return link_->metadata_valid_until();
    auto work = [](ControllerClient& there) { return there.metadata_valid_until(); };
    co_return co_await on(router().control(), work);
}

Task<> ControllerClient::refresh_metadata_validity() {
    const Instant until = co_await metadata_valid_until();
    valid_until_ = std::max(valid_until_, until);
}

}  // namespace ottla::broker
