// SPDX-License-Identifier: Apache-2.0
// Whether a partition would take a batch from the user with acks=all. The previews of Produce and of a redrive ask this
// on the leader, because each broker has its own defaults. Nothing is appended. Belongs to shard 0.
#pragma once

#include <span>
#include <string_view>

#include "client/redrive.h"
#include "features/console/calls.h"
#include "shard/broker_links.h"

namespace ottla::console {

/// The name of the call between brokers. Its parameters are a Produce request, and no browser can send it.
inline constexpr std::string_view kAppendCheckCall = "AppendCheck";

Result<Buffer> batch_of(const Caller& caller, std::span<const client::RecordToSend> records);
/// The error is the one that Produce would get from this broker.
Task<Status> check_append(Calls& calls, const Caller& caller, TopicPartition to, Buffer batch);
Task<Result<Buffer>> serve_append_check(Calls& calls, broker::ConsoleCall call);

/// Runs `check_append` on each partition's leader. Close it before it is destroyed.
class LeaderCheck final : public client::AppendCheck {
public:
    LeaderCheck(Calls& calls, const Caller& caller)
        : calls_(calls), caller_(caller), links_(caller.services()) {}

    Task<Status> check(TopicPartition to,
                       std::vector<client::RecordToSend> records,
                       Instant deadline) override;
    Task<> close() { return links_.close(); }

private:
    Calls& calls_;
    const Caller& caller_;
    broker::BrokerLinks links_;
};

}  // namespace ottla::console
