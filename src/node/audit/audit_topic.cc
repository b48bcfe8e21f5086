// SPDX-License-Identifier: Apache-2.0
#include "node/audit/audit_topic.h"

#include <fmt/format.h>

#include "client/topic_requests.h"
#include "config/node_facts.h"
#include "records/codec.h"
#include "records/records.h"
#include "shard/metadata_view.h"
#include "shard/shard_router.h"
#include "shard/topic_creator.h"
#include "storage/segment/atomic_file.h"

namespace ottla::node {

namespace {

constexpr std::chrono::milliseconds kAppendTimeout{3000};
constexpr uint64_t kMaxOutboxBytes = 1ULL << 30U;
constexpr PartitionIndex kPartition{0};
constexpr int16_t kLastProduceByName = 12;

}  // namespace

AuditTopic::AuditTopic(const broker::Services& services,
                       broker::Produce& produce,
                       std::string topic,
                       std::string outbox)
    : runtime_(services.ports.runtime),
      files_(services.ports.files),
      node_(services.node),
      codecs_(services.codecs),
      router_(services.router),
      metadata_(services.metadata),
      topic_creator_(services.topic_creator),
      produce_(produce),
      topic_(std::move(topic)),
      outbox_(std::move(outbox)),
      connections_(services.ports,
                   {.client_id = "ottla-audit",
                    .tls = services.node.to_brokers.tls,
                    .sasl = services.node.to_brokers.sasl}) {}

Task<Result<audit::Resumed>> AuditTopic::open() {
    const Result<Buffer> saved = co_await storage::read_file(files_, outbox_, kMaxOutboxBytes);
    if (!saved && saved.error().code == ErrorCode::not_found) co_return audit::Resumed();
    if (!saved) co_return std::unexpected(saved.error());
    const std::string_view lines = as_text(saved->span());
    const std::optional<audit::Link> head = audit::last_link(lines);
    if (!head || !lines.ends_with('\n')) {
        co_return fail(ErrorCode::malformed,
                       fmt::format("{} is corrupt; remove it to start a new hash chain", outbox_));
    }
    last_delivered_ = lines.substr(0, lines.find('\n') + 1);
    pending_ = lines.substr(last_delivered_.size());
    saved_bytes_ = pending_.size();
    co_return audit::Resumed{.head = *head};
}

Task<Status> AuditTopic::flush() {
    const bool has_joined = !metadata_.image().live_brokers().empty();
    if (has_joined && !metadata_.image().topic(topic_))
        topic_creator_.create(topic_, "for the audit log");
    return deliver_pending();
}

Task<Status> AuditTopic::close() {
    // What cannot be delivered now is delivered after the next start.
    (void)co_await deliver_pending();
    co_await connections_.close();
    co_return co_await save_outbox();
}

Task<Status> AuditTopic::save_outbox() {
    const Buffer content = Buffer::copy_of(last_delivered_ + pending_);
    CO_TRY_STATUS(co_await storage::replace_file(files_, outbox_, content));
    saved_bytes_ = pending_.size();
    co_return Status();
}

Task<Status> AuditTopic::deliver_pending() {
    if (saved_bytes_ < pending_.size()) CO_TRY_STATUS(co_await save_outbox());
    while (!pending_.empty()) {
        const std::string lines = next_write();
        CO_TRY(Buffer batch, make_batch(lines));
        CO_TRY_STATUS(co_await append(std::move(batch)));
        last_delivered_ = lines.substr(lines.rfind('\n', lines.size() - 2) + 1);
        pending_.erase(0, lines.size());
        saved_bytes_ -= lines.size();
    }
    co_return Status();
}

Result<Buffer> AuditTopic::make_batch(std::string_view lines) {
    const std::string key = fmt::to_string(node_.id.value());
    const WallTime now = runtime_.wall_time();
    BatchBuilder builder(codecs_, {});
    while (!lines.empty()) {
        const std::string_view line = lines.substr(0, lines.find('\n'));
        builder.append(now, as_bytes(key), as_bytes(line));
        lines.remove_prefix(std::min(line.size() + 1, lines.size()));
    }
    return builder.finish();
}

Task<Status> AuditTopic::append(Buffer batch) {
    const metadata::TopicPtr topic = metadata_.image().topic(topic_);
    if (!topic || topic->partition(kPartition) == nullptr) {
        co_return fail(ErrorCode::unknown_topic_or_partition, "the topic does not exist");
    }
    const BrokerId leader = topic->partition(kPartition)->leader;
    auto appending = leader == node_.id ? append_here({topic->id, kPartition}, std::move(batch))
                                        : append_at(leader, std::move(batch));
    co_return co_await std::move(appending);
}

Task<Status> AuditTopic::append_here(broker::PartitionKey key, Buffer batch) {
    auto work = [item = broker::AppendItem{key, std::move(batch)}](broker::Produce& owner) mutable {
        std::vector<broker::AppendItem> items;
        items.push_back(std::move(item));
        return owner.append(std::move(items), {.timeout = kAppendTimeout, .transaction = {}});
    };
    const auto outcomes = co_await produce_.on(router_.owner_of(key), std::move(work));
    if (!outcomes.front()) co_return std::unexpected(outcomes.front().error().error);
    co_return Status();
}

Task<Status> AuditTopic::append_at(BrokerId leader, Buffer batch) {
    const std::string listener = broker::peer_listeners(node_.settings).broker;
    const metadata::Broker* const known = metadata_.image().broker(leader);
    const metadata::ListenerEndpoint* const at =
        known == nullptr ? nullptr : known->endpoint(listener);
    if (at == nullptr) {
        co_return fail(ErrorCode::leader_not_available,
                       fmt::format("the topic has no leader with listener {}", listener));
    }
    auto request = client::produce_request({topic_}, {{kPartition.value(), batch}}, kAppendTimeout);

    const Instant deadline = runtime_.now() + kAppendTimeout;
    auto reaching = connections_.to({at->host, at->port}, deadline);
    CO_TRY(client::Connection* const connection, co_await std::move(reaching));
    CO_TRY(const auto answer,
           co_await connection->call(std::move(request), deadline, kLastProduceByName));
    CO_TRY(const auto result, client::produce_result(answer));
    const auto code = static_cast<ErrorCode>(result.error_code);
    if (code == ErrorCode::none) co_return Status();
    co_return fail(code, fmt::format("broker {} rejected the records", leader.value()));
}

}  // namespace ottla::node
