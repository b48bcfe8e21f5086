// SPDX-License-Identifier: Apache-2.0
#include "features/tiering/write/deleted_topics.h"

#include <algorithm>
#include <utility>

#include "base/time_slice.h"
#include "config/node_facts.h"
#include "ottla/fan_out.h"
#include "ottla/workers.h"
#include "protocol/describe_quorum.h"
#include "shard/controller_client.h"
#include "shard/metadata_view.h"

namespace ottla::tiering {

bool DeletedTopics::is_responsible(const PartitionKey& key) const {
    const Result<PartitionKey> source = context_.metadata.metadata_partition(key);
    const metadata::Partition* const partition =
        source ? context_.services.metadata.image().partition(remote::kMetadataTopic, source->index)
               : nullptr;
    return partition != nullptr && partition->leader == context_.services.node.id;
}

Task<std::vector<PartitionKey>> DeletedTopics::find_missing() {
    metadata::ImagePtr before = std::exchange(image_, context_.services.metadata.image_pointer());
    const std::map<Uuid, Missing> known = std::exchange(missing_, {});
    const auto& logs = context_.metadata.all();
    std::vector<PartitionKey> keys;
    TimeSlice slice(context_.runtime);
    for (auto at = logs.begin(); at != logs.end();) {
        const PartitionKey key = at->first;
        if (!image_->topic(key.topic_id)) {
            const auto earlier = known.find(key.topic_id);
            const Missing first{context_.runtime.now(), before && before->topic(key.topic_id)};
            missing_.emplace(key.topic_id, earlier == known.end() ? first : earlier->second);
            keys.push_back(key);
        }
        if (slice.is_over()) co_await slice.yield();
        at = logs.upper_bound(key);
    }
    // This may be the last owner of many topics.
    auto release = [&before] { return std::exchange(before, nullptr) != nullptr; };
    (void)co_await run_on_worker(context_.runtime, release, before && before != image_);
    co_return keys;
}

Task<Status> DeletedTopics::catch_up_with_controller() {
    protocol::DescribeQuorumRequest request;
    request.topics.push_back({"__cluster_metadata", {{0}}});
    CO_TRY(const auto response, co_await context_.services.controller.send(std::move(request)));
    for (const auto& topic : response.topics) {
        for (const auto& quorum : topic.partitions) {
            if (quorum.error_code != 0 || quorum.high_watermark <= 0) continue;
            const Instant deadline = context_.runtime.now() + std::chrono::seconds(1);
            co_return co_await context_.services.metadata.wait_for_image(
                Offset{quorum.high_watermark}, deadline);
        }
    }
    co_return fail(ErrorCode::not_controller);
}

Task<> DeletedTopics::check() {
    // A deposed controller has resigned by then.
    static constexpr Duration kDelay = std::chrono::seconds(30);
    constexpr size_t kMaxPartitionsAtOnce = 8;
    const std::vector<PartitionKey> keys = co_await find_missing();
    const auto is_overdue = [now = context_.runtime.now()](const auto& entry) {
        return !entry.second.is_deleted && now - entry.second.since >= kDelay;
    };
    if (std::ranges::any_of(missing_, is_overdue)) {
        const Status is_current = co_await catch_up_with_controller();
        for (auto& entry : missing_) {
            if (is_current && is_overdue(entry))
                entry.second.is_deleted = !context_.services.metadata.image().topic(entry.first);
        }
    }
    auto remove = [this, &keys](size_t i) { return remove_segments(keys[i]); };
    (void)co_await fan_out(context_.runtime, keys.size(), kMaxPartitionsAtOnce, remove);
}

Task<Status> DeletedTopics::remove_segments(PartitionKey key) {
    if (!missing_.at(key.topic_id).is_deleted) co_return Status();
    while (!context_.metadata.of(key).segments().empty()) {
        if (!is_responsible(key)) co_return Status();
        const RemoteLog& log = context_.metadata.of(key);
        const remote::RemotePartition partition{log.topic(), key.topic_id, key.index};
        std::vector<RemoteSegment> segments;
        for (auto at = log.segments().begin();
             at != log.segments().end() && segments.size() < StoreWriter::kMaxRemovalsPerCall; ++at)
            segments.push_back(at->second);
        const Status removed = co_await writer_.remove(partition, std::move(segments));
        context_.status.report(Operation::remove, label_of(partition), removed);
        CO_TRY_STATUS(removed);
    }
    context_.metadata.forget(key);
    co_return Status();
}

}  // namespace ottla::tiering
