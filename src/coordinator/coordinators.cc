// SPDX-License-Identifier: Apache-2.0
#include "coordinator/coordinators.h"

#include <fmt/format.h>

#include "ottla/check.h"
#include "shard/shard.h"

namespace ottla::broker {

Coordinators::One::One(Shard& shard,
                       PartitionKey where,
                       std::unique_ptr<coordinator::Machine> made,
                       coordinator::MachineTerms terms)
    : key(where),
      log(shard, where),
      machine(std::move(made)),
      state(shard.runtime(), *machine, log, shard.codecs(), shard.log(), std::move(terms)),
      helpers(shard.runtime()),
      resigned(shard.runtime()) {}

Coordinators::Coordinators(Shard& shard, std::string_view topic)
    : shard_(shard), name_(topic), retiring_(shard.runtime()) {}

void Coordinators::follow(const metadata::MetadataImage& image) {
    const metadata::TopicPtr topic = image.topic(name_);
    if (topic == topic_) return;
    topic_ = topic;
    std::map<PartitionKey, LeaderEpoch> leads;
    if (topic) {
        for (const auto& [index, partition] : topic->partitions) {
            const PartitionKey key{topic->id, index};
            const bool is_here =
                partition->leader == shard_.facts().id && shard_.find(key) != nullptr;
            if (is_here) leads.emplace(key, partition->leader_epoch);
        }
    }
    for (auto at = led_.begin(); at != led_.end();) {
        const auto still = leads.find(at->first);
        if (still != leads.end() && still->second == at->second->state.terms().epoch) {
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

void Coordinators::partition_opened(const PartitionKey& key) {
    if (!topic_ || topic_->id != key.topic_id) return;
    topic_ = nullptr;
    follow(shard_.image());
}

void Coordinators::start(PartitionKey key, LeaderEpoch epoch) {
    coordinator::MachineTerms terms;
    terms.name = fmt::format("{}-{}", name_, key.index.value());
    terms.epoch = epoch;
    terms.commit_timeout =
        std::chrono::milliseconds(shard_.facts().settings.number("offsets.commit.timeout.ms"));
    terms.faults = shard_.facts().faults;
    auto one = std::make_unique<One>(shard_, key, make_machine(), std::move(terms));
    one->state.start();
    started(*one);
    const bool is_first = led_.emplace(key, std::move(one)).second;
    CHECK(is_first, "a partition has one coordinator");
}

void Coordinators::let_go(std::unique_ptr<One> one) {
    one->state.resign();
    one->resigned.notify_all();
    leaving_.push_back(std::move(one));
    shard_.runtime().spawn(retire(leaving_.back().get()));
}

Task<> Coordinators::retire(One* one) {
    const Gate::Pass inside = retiring_.enter();
    co_await one->helpers.close();
    co_await one->state.close();
    std::erase_if(leaving_, [one](const auto& held) { return held.get() == one; });
}

void Coordinators::resign() {
    for (auto& [key, one] : led_) let_go(std::move(one));
    led_.clear();
}

std::vector<PartitionKey> Coordinators::led() const {
    std::vector<PartitionKey> keys;
    for (const auto& [key, one] : led_) keys.push_back(key);
    return keys;
}

void Coordinators::forget(PartitionKey key, coordinator::Ticket ticket) {
    const auto found = led_.find(key);
    if (found != led_.end()) found->second->state.forget(ticket);
}

}  // namespace ottla::broker
