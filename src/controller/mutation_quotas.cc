// SPDX-License-Identifier: Apache-2.0
#include "controller/mutation_quotas.h"

#include <map>
#include <set>

#include <fmt/format.h>

namespace ottla::controller {

namespace {

int32_t milliseconds(Duration span) {
    return static_cast<int32_t>(
        std::chrono::duration_cast<std::chrono::milliseconds>(span).count());
}

template <class Result>
void set_throttled(Result& result, Duration pause) {
    result.error_code = wire_code(ErrorCode::throttling_quota_exceeded);
    result.error_message = fmt::format(
        "The controller_mutation_rate quota of this client is exceeded; retry in {} "
        "ms.",
        milliseconds(pause));
}

bool is_of(const protocol::MetadataRecord& record,
           const std::set<std::string>& names,
           const std::set<Uuid>& ids) {
    if (const auto* topic = std::get_if<protocol::TopicRecord>(&record)) {
        return ids.contains(topic->topic_id);
    }
    if (const auto* partition = std::get_if<protocol::PartitionRecord>(&record)) {
        return ids.contains(partition->topic_id);
    }
    if (const auto* removal = std::get_if<protocol::RemoveTopicRecord>(&record)) {
        return ids.contains(removal->topic_id);
    }
    const auto* config = std::get_if<protocol::ConfigRecord>(&record);
    return config != nullptr && names.contains(config->resource_name);
}

}  // namespace

void MutationQuotas::follow(const metadata::MetadataImage& image) { rules_.follow(image); }

MutationQuotas::Budget MutationQuotas::budget_of(const Asker& asker, bool may_refuse, Instant now) {
    Budget budget;
    const auto share =
        rules_.find(metadata::QuotaType::mutations, asker.principal, asker.client_id);
    if (!share) return budget;
    budget.bucket_ = &buckets_[{share->user, share->client_id}];
    budget.rate_ = share->limit;
    budget.may_refuse_ = may_refuse;
    budget.now_ = now;
    budget.windows_ = windows_;
    return budget;
}

bool MutationQuotas::Budget::take(int64_t partitions) {
    if (bucket_ == nullptr) return true;
    const Duration owed = bucket_->time_to_fill(rate_, now_, windows_);
    if (may_refuse_ && owed > Duration()) {
        pause_ = owed;
        return false;
    }
    bucket_->spend(static_cast<double>(partitions), rate_, now_, windows_);
    if (!may_refuse_) pause_ = bucket_->time_to_fill(rate_, now_, windows_);
    return true;
}

void keep_to(MutationQuotas::Budget budget, Decision<protocol::CreateTopicsResponse>& decision) {
    std::set<std::string> names;
    std::set<Uuid> ids;
    for (auto& result : decision.response.topics) {
        if (result.error_code != 0 || budget.take(result.num_partitions)) continue;
        names.insert(result.name);
        ids.insert(result.topic_id);
        result = {.name = result.name};
        set_throttled(result, budget.pause());
    }
    decision.response.throttle_time_ms = milliseconds(budget.pause());
    if (names.empty()) return;
    std::erase_if(decision.records, [&](const auto& record) { return is_of(record, names, ids); });
}

void keep_to(MutationQuotas::Budget budget,
             const metadata::MetadataImage& image,
             Decision<protocol::DeleteTopicsResponse>& decision) {
    std::set<Uuid> ids;
    for (auto& result : decision.response.responses) {
        if (result.error_code != 0) continue;
        const metadata::TopicPtr topic = image.topic(result.topic_id);
        if (budget.take(static_cast<int64_t>(topic->partitions.size()))) continue;
        ids.insert(result.topic_id);
        set_throttled(result, budget.pause());
    }
    decision.response.throttle_time_ms = milliseconds(budget.pause());
    if (ids.empty()) return;
    std::erase_if(decision.records, [&](const auto& record) { return is_of(record, {}, ids); });
}

void keep_to(MutationQuotas::Budget budget,
             const metadata::MetadataImage& image,
             const protocol::CreatePartitionsRequest& request,
             Decision<protocol::CreatePartitionsResponse>& decision) {
    std::map<std::string, int64_t> wanted;
    for (const auto& topic : request.topics) wanted[topic.name] = topic.count;
    std::set<Uuid> ids;
    for (auto& result : decision.response.results) {
        if (result.error_code != 0) continue;
        const metadata::TopicPtr topic = image.topic(result.name);
        const auto present = static_cast<int64_t>(topic->partitions.size());
        if (budget.take(wanted.at(result.name) - present)) continue;
        ids.insert(topic->id);
        set_throttled(result, budget.pause());
    }
    decision.response.throttle_time_ms = milliseconds(budget.pause());
    if (ids.empty()) return;
    std::erase_if(decision.records, [&](const auto& record) { return is_of(record, {}, ids); });
}

}  // namespace ottla::controller
