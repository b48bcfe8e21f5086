// SPDX-License-Identifier: Apache-2.0
#include "coordinator/coordinators.h"

#include <fmt/format.h>

#include "base/record_position.h"
#include "base/settings/groups.h"
#include "config/node_facts.h"
#include "ottla/check.h"
#include "ottla/log.h"
#include "records/codec.h"
#include "shard/limit_log.h"
#include "shard/metadata_view.h"
#include "shard/partition_table.h"

namespace ottla::broker {

Coordinators::One::One(const Services& services,
                       PartitionKey where,
                       std::unique_ptr<coordinator::Machine> made,
                       coordinator::MachineTerms terms)
    : key(where),
      log(services, where),
      machine(std::move(made)),
      state(services.ports.runtime, *machine, log, services.codecs, services.log, std::move(terms)),
      helpers(services.ports.runtime),
      resigned(services.ports.runtime) {}

Coordinators::Coordinators(const Services& services, std::string_view topic)
    : Feature(services),
      services_(services),
      name_(topic),
      budget_(
          services.node.memory.coordinator_state_bytes,
          [this] { return memory_bytes(); },
          [this] {
              services_.limits.reached(Limit::coordinator_state,
                                       services_.node.memory.coordinator_state_bytes);
          }),
      retiring_(services.ports.runtime) {}

size_t Coordinators::memory_bytes() const {
    size_t bytes = 0;
    for (const auto& [key, one] : led_) bytes += one->machine->memory_bytes();
    return bytes;
}

void Coordinators::on_metadata(const metadata::MetadataImage& image) {
    const metadata::TopicPtr topic = image.topic(name_);
    std::vector<std::string> skippable =
        services_.metadata.settings().list(setting::kOttlaCoordinatorSkipRecords);
    const bool retries_failed = skippable != skippable_;
    if (topic == topic_ && !retries_failed) return;
    skippable_ = std::move(skippable);
    topic_ = topic;
    std::map<PartitionKey, LeaderEpoch> leads;
    if (topic) {
        for (const auto& [index, partition] : topic->partitions) {
            const PartitionKey key{topic->id, index};
            const bool is_here =
                partition->leader == services_.node.id && services_.partitions.find(key) != nullptr;
            if (is_here) leads.emplace(key, partition->leader_epoch);
        }
    }
    for (auto at = led_.begin(); at != led_.end();) {
        const auto still = leads.find(at->first);
        const coordinator::ReplicatedMachine& state = at->second->state;
        if (still != leads.end() && still->second == state.terms().epoch &&
            !(retries_failed && state.load_failure())) {
            ++at;
            continue;
        }
        let_go(std::move(at->second));
        at = led_.erase(at);
    }
    for (const auto& [key, epoch] : leads) {
        if (!led_.contains(key)) start(key, epoch);
    }
}

void Coordinators::on_partition_open(const PartitionKey& key) {
    if (!topic_ || topic_->id != key.topic_id) return;
    topic_ = nullptr;
    on_metadata(services_.metadata.image());
}

Duration Coordinators::commit_timeout() const {
    return std::chrono::milliseconds(
        services_.node.settings.number(setting::kOffsetsCommitTimeoutMs));
}

void Coordinators::start(PartitionKey key, LeaderEpoch epoch) {
    coordinator::MachineTerms terms;
    terms.name = fmt::format("{}-{}", name_, key.index.value());
    terms.epoch = epoch;
    terms.commit_timeout = commit_timeout();
    if (const int64_t id = codec_id(); id > 0 && id <= static_cast<int64_t>(Codec::zstd)) {
        terms.codec = static_cast<Codec>(id);
    }
    terms.faults = services_.node.faults;
    terms.pacer = &pacer_;
    for (const std::string& item : skippable_) {
        const auto record = parse_record_position(item);
        if (record && record->topic == name_ && record->partition == key.index)
            terms.skippable.insert(record->offset);
    }
    auto one = std::make_unique<One>(services_, key, make_machine(), std::move(terms));
    one->machine->set_budget(budget_);
    one->state.start();
    started(*one);
    const bool is_first = led_.emplace(key, std::move(one)).second;
    CHECK(is_first, "a partition has one coordinator");
}

void Coordinators::let_go(std::unique_ptr<One> one) {
    one->state.resign();
    one->resigned.notify_all();
    leaving_.push_back(std::move(one));
    runtime().spawn(retire(leaving_.back().get()));
}

Task<> Coordinators::retire(One* one) {
    const Gate::Pass inside = retiring_.enter();
    co_await one->helpers.close();
    co_await one->state.close();
    std::erase_if(leaving_, [one](const auto& held) { return held.get() == one; });
}

Task<> Coordinators::resign() {
    for (auto& [key, one] : led_) let_go(std::move(one));
    led_.clear();
    co_return;
}

std::vector<PartitionKey> Coordinators::led() const {
    std::vector<PartitionKey> keys;
    keys.reserve(led_.size());
    for (const auto& [key, one] : led_) keys.push_back(key);
    return keys;
}

CoordinatorEpochs Coordinators::epochs() const {
    CoordinatorEpochs epochs;
    for (const auto& [key, one] : led_) epochs.emplace(key, one->state.terms().epoch);
    return epochs;
}

std::optional<coordinator::LoadFailure> Coordinators::load_failure(PartitionKey key) const {
    const auto found = led_.find(key);
    return found == led_.end() ? std::nullopt : found->second->state.load_failure();
}

Status Coordinators::check_listed(const CoordinatorEpochs& listed) const {
    if (!topic_) return {};
    return check_all_listed(services_.partitions, services_.node.id, *topic_, listed);
}

Task<Result<coordinator::Answer>> Coordinators::ask_any(PartitionKey key,
                                                        coordinator::Ticket ticket,
                                                        MachineCall call) {
    const auto found = led_.find(key);
    if (found == led_.end()) {
        co_return fail(ErrorCode::not_coordinator,
                       "this broker is not the leader of the partition");
    }
    One& one = *found->second;
    auto on_machine = [&one, &call](coordinator::Ticket asked, coordinator::Turn turn) {
        call(*one.machine, asked, turn);
    };
    auto asking = one.state.ask<coordinator::Answer>(ticket, on_machine);
    co_return co_await std::move(asking);
}

void Coordinators::forget(PartitionKey key, coordinator::Ticket ticket) {
    const auto found = led_.find(key);
    if (found != led_.end()) found->second->state.forget(ticket);
}

}  // namespace ottla::broker
