// SPDX-License-Identifier: Apache-2.0
#include "audit/queue.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/json_writer.h"

namespace ottla::audit {

namespace {

bool is_administrative(protocol::ApiKey api) {
    using enum protocol::ApiKey;
    switch (api) {
        case add_raft_voter:
        case alter_client_quotas:
        case alter_configs:
        case alter_partition_reassignments:
        case alter_replica_log_dirs:
        case alter_share_group_offsets:
        case alter_user_scram_credentials:
        case broker_registration:
        case controller_registration:
        case create_acls:
        case create_delegation_token:
        case create_partitions:
        case create_topics:
        case delete_acls:
        case delete_groups:
        case delete_records:
        case delete_share_group_offsets:
        case delete_topics:
        case elect_leaders:
        case expire_delegation_token:
        case incremental_alter_configs:
        case offset_delete:
        case remove_raft_voter:
        case renew_delegation_token:
        case unregister_broker:
        case unregister_controller:
        case update_features: return true;
        default: return false;
    }
}

}  // namespace

void Queue::record(const Decision& decision, const security::Authorizer* authorizer, WallTime now) {
    const bool is_change = is_administrative(decision.api);
    if (is_change || limits_.window_ms == 0) {
        // Every user can send what needs no permission, so that gets nothing of the reserve.
        const bool is_granted =
            decision.allowed && decision.operation != security::Operation::unknown;
        const size_t limit = is_change && is_granted ? limits_.bytes : unreserved();
        if (admit(limit)) push(describe(decision, authorizer), now);
        return;
    }
    make_key(decision);
    if (const auto known = sample_of_key_.find(key_); known != sample_of_key_.end()) {
        ++samples_[known->second].repeats;
        return;
    }
    if (!admit(unreserved())) return;
    std::string members = describe(decision, authorizer);
    push(members, now);
    // With a full table further kinds are not sampled until the window ends.
    if (sample_bytes_ >= limits_.bytes) return;
    if (samples_.empty()) window_start_ = now;
    sample_bytes_ += key_.size() + members.size();
    sample_of_key_.emplace(key_, samples_.size());
    samples_.push_back({std::move(members)});
}

void Queue::record(const Login& login, WallTime now) {
    if (admit(unreserved())) push(describe(login), now);
}

void Queue::record(ConsoleChange change, WallTime now) {
    std::string_view rest = change.request;
    while (admit(unreserved())) {
        // A line ends after a comma, so that no character is cut in two.
        const size_t comma =
            rest.size() <= kMaxValueBytes ? rest.size() : rest.rfind(',', kMaxValueBytes - 1);
        change.request = rest.substr(0, std::min(comma, kMaxValueBytes - 1) + 1);
        push(describe(change), now);
        rest.remove_prefix(change.request.size());
        if (rest.empty()) return;
    }
}

void Queue::record(const AutomaticChange& change, WallTime now) {
    if (admit(limits_.bytes)) push(describe(change), now);
}

bool Queue::admit(size_t limit) {
    if (event_bytes_ < limit) return true;
    ++unreported_drops_;
    dropped_.add();
    return false;
}

/// The lengths keep two different decisions from having the same key.
void Queue::make_key(const Decision& decision) {
    const std::array<uint32_t, 7> numbers = {static_cast<uint32_t>(decision.api),
                                             static_cast<uint32_t>(decision.http_api.size()),
                                             static_cast<uint32_t>(decision.operation),
                                             static_cast<uint32_t>(decision.type),
                                             static_cast<uint32_t>(decision.allowed),
                                             static_cast<uint32_t>(decision.actor.principal.size()),
                                             static_cast<uint32_t>(decision.actor.host.size())};
    key_.assign(reinterpret_cast<const char*>(numbers.data()), sizeof(numbers));
    key_.append(decision.http_api).append(decision.actor.principal).append(decision.actor.host);
    key_.append(decision.resource.substr(0, kMaxValueBytes));
}

void Queue::push(std::string_view members, WallTime now) {
    event_bytes_ += events_.emplace_back(with_time(now, members)).size();
}

void Queue::end_window(WallTime now) {
    for (const Sample& sample : std::exchange(samples_, {})) {
        if (sample.repeats == 0) continue;
        push(JsonWriter().raw(sample.members).key("repeats").number(sample.repeats).take(), now);
    }
    sample_of_key_.clear();
    sample_bytes_ = 0;
}

std::vector<std::string> Queue::take(WallTime now) {
    const int64_t age = now.value() - window_start_.value();
    if (age < 0 || age >= limits_.window_ms) end_window(now);
    if (unreported_drops_ != 0) {
        const auto count = std::exchange(unreported_drops_, 0);
        push(JsonWriter().key("event").text("dropped").key("count").number(count).take(), now);
    }
    event_bytes_ = 0;
    return std::exchange(events_, {});
}

}  // namespace ottla::audit
