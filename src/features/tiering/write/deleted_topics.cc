// SPDX-License-Identifier: Apache-2.0
#include "features/tiering/write/deleted_topics.h"

#include <fmt/format.h>

#include <utility>

#include "base/time_slice.h"
#include "base/uuid.h"
#include "config/node_facts.h"
#include "metadata/trash.h"
#include "ottla/fan_out.h"
#include "ottla/log.h"
#include "ottla/workers.h"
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
        if (!metadata::is_live_or_in_trash(*image_, key.topic_id)) {
            const auto earlier = known.find(key.topic_id);
            Missing topic{context_.runtime.now(),
                          before && metadata::is_live_or_in_trash(*before, key.topic_id)};
            if (earlier != known.end()) topic = earlier->second;
            if (metadata::TrashEntry(*image_, key.topic_id).is_discarded()) topic.is_deleted = true;
            missing_.emplace(key.topic_id, topic);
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

void DeletedTopics::note_unexplained(const PartitionKey& key, Missing& topic) {
    // Until then this node's metadata may merely be behind.
    constexpr Duration kDelay = std::chrono::seconds(30);
    if (context_.runtime.now() - topic.since < kDelay) return;
    const RemoteLog& log = context_.metadata.of(key);
    if (log.segments().empty()) {
        context_.metadata.forget(key);
    } else if (is_responsible(key) && !std::exchange(topic.is_logged, true)) {
        context_.services.log.write(
            LogLevel::warning,
            fmt::format("tiered storage: the metadata does not explain the remote segments of "
                        "topic {0}: keeping them until `ottla topic purge {0} --id {1}`",
                        log.topic(), to_string(key.topic_id)));
    }
}

Task<> DeletedTopics::check() {
    constexpr size_t kMaxPartitionsAtOnce = 8;
    const std::vector<PartitionKey> keys = co_await find_missing();
    auto remove = [this, &keys](size_t i) { return remove_segments(keys[i]); };
    (void)co_await fan_out(context_.runtime, keys.size(), kMaxPartitionsAtOnce, remove);
}

Task<Status> DeletedTopics::remove_segments(PartitionKey key) {
    if (Missing& topic = missing_.at(key.topic_id); !topic.is_deleted) {
        note_unexplained(key, topic);
        co_return Status();
    }
    while (!context_.metadata.of(key).segments().empty()) {
        if (!is_responsible(key) || context_.services.metadata.image().topic(key.topic_id))
            co_return Status();
        const RemoteLog& log = context_.metadata.of(key);
        const remote::RemotePartition partition{log.topic(), key.topic_id, key.index};
        std::vector<RemoteSegment> segments;
        const remote::KeptSegments kept = context_.guard->kept_segments(key);
        for (const auto& [end, segment] : log.segments()) {
            if (segments.size() == StoreWriter::kMaxRemovalsPerCall) break;
            if (!log.is_kept(segment, kept)) segments.push_back(segment);
        }
        if (segments.empty()) co_return Status();
        const Status removed = co_await writer_.remove(partition, std::move(segments));
        context_.status.report(Operation::remove, label_of(partition), removed);
        CO_TRY_STATUS(removed);
    }
    context_.metadata.forget(key);
    co_return Status();
}

}  // namespace ottla::tiering
