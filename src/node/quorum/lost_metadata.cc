// SPDX-License-Identifier: Apache-2.0
#include "node/quorum/lost_metadata.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/printable.h"
#include "base/settings/topic.h"
#include "controller/bootstrap_snapshot.h"
#include "metadata/changes.h"

namespace ottla::node {
namespace {

struct TopicSettings {
    const Settings& defaults;
    const TopicOverrides& overrides;
};

metadata::ConfigValues safer_settings(const TopicSettings& lost, const TopicSettings& now) {
    metadata::ConfigValues values;
    for (const TopicNumberKey key :
         {topic_setting::kRetentionMs, topic_setting::kRetentionBytes,
          topic_setting::kDeleteRetentionMs, topic_setting::kMinCompactionLagMs,
          topic_setting::kMaxCompactionLagMs}) {
        const int64_t before = topic_number(lost.defaults, lost.overrides, key);
        const int64_t after = topic_number(now.defaults, now.overrides, key);
        if (after >= 0 && (before < 0 || before > after))
            values.emplace(key.name, std::to_string(before));
    }
    constexpr TopicTextKey kPolicy = topic_setting::kCleanupPolicy;
    const std::string before = topic_text(lost.defaults, lost.overrides, kPolicy);
    std::vector<std::string> policy = split_list(topic_text(now.defaults, now.overrides, kPolicy));
    if (std::erase_if(policy, [&](const std::string& one) { return !before.contains(one); }) > 0)
        values.emplace(kPolicy.name, fmt::to_string(fmt::join(policy, ",")));
    for (const char* const name : {"remote.storage.enable", "ottla.deletion.protection"}) {
        const auto flag = lost.overrides.find(name);
        if (flag != lost.overrides.end() && !now.overrides.contains(name)) values.insert(*flag);
    }
    return values;
}

std::string describe_change(const metadata::TopicChange& change) {
    if (!change.before) return "topic " + in_quotes(change.after->name);
    const std::string name = in_quotes(change.before->name);
    if (!change.after) return "the deletion of topic " + name + ", if that copy ever had it";
    if (change.before->partitions.size() != change.after->partitions.size())
        return "the partition count of " + name;
    const auto is_moved = [&](PartitionIndex index) {
        const metadata::Partition* const before = change.before->partition(index);
        const metadata::Partition* const after = change.after->partition(index);
        return before == nullptr || after == nullptr || before->replicas != after->replicas;
    };
    return (std::ranges::any_of(change.partitions, is_moved) ? "the replica assignment of "
                                                             : "the leaders and ISRs of ") +
           name;
}

metadata::MetadataImage access_of(const metadata::MetadataImage& image) {
    metadata::MetadataImage part;
    part.acls = image.acls;
    part.scram_credentials = image.scram_credentials;
    part.delegation_tokens = image.delegation_tokens;
    part.client_quotas = image.client_quotas;
    return part;
}

}  // namespace

Result<metadata::ImagePtr> image_of(const raft::MetadataCopy& copy) {
    metadata::MetadataDelta delta({});
    raft::Snapshot snapshot;
    if (!copy.snapshot_bytes.empty()) {
        TRY(snapshot, raft::parse_snapshot(copy.snapshot_bytes));
    }
    controller::BootstrapSnapshot bootstrap;
    if (copy.snapshot.end == Offset{0})
        bootstrap = controller::BootstrapSnapshot(std::exchange(snapshot.records, {}));
    for (const auto& record : snapshot.records) TRY_STATUS(delta.replay(record));
    WallTime timestamp = snapshot.last_contained_timestamp;
    for (const Buffer& batch : copy.batches) {
        const BatchView view{batch.span()};
        timestamp = view.max_timestamp();
        if (view.is_control()) continue;
        TRY(const auto records, raft::decode_batch(view));
        for (const auto& record : bootstrap.replay_before(records))
            TRY_STATUS(delta.replay(record));
        for (const auto& record : records) TRY_STATUS(delta.replay(record));
    }
    return delta.finish(copy.log.end, copy.log.epoch, timestamp);
}

std::map<std::string, metadata::ConfigValues> lost_retention(
    const metadata::MetadataImage& lost,
    const metadata::MetadataImage& recovered,
    const metadata::EffectiveSettings& settings) {
    const metadata::EffectiveSettings before = settings.at(lost);
    const metadata::EffectiveSettings after = settings.at(recovered);
    std::map<std::string, metadata::ConfigValues> topics;
    for (const auto& [name, topic] : recovered.topics) {
        const metadata::TopicPtr same = lost.topic(topic->id);
        if (!same) continue;
        metadata::ConfigValues values = safer_settings(
            {before.settings(), lost.config(metadata::ResourceType::topic, same->name)},
            {after.settings(), recovered.config(metadata::ResourceType::topic, name)});
        if (!values.empty()) topics.emplace(name, std::move(values));
    }
    return topics;
}

std::vector<std::string> describe_loss(const metadata::MetadataImage& lost,
                                       const metadata::MetadataImage& recovered) {
    const metadata::MetadataChanges changes = metadata::changes_between(recovered, lost);
    std::vector<std::string> phrases;
    phrases.reserve(changes.topics.size());
    for (const metadata::TopicChange& change : changes.topics)
        phrases.push_back(describe_change(change));
    for (const metadata::ConfigResource& resource : changes.configs) {
        if (resource.type == metadata::ResourceType::topic && !recovered.topic(resource.name))
            continue;
        phrases.push_back("the settings of " +
                          (resource.name.empty() ? "all brokers" : in_quotes(resource.name)));
    }
    if (changes.features) phrases.emplace_back("feature levels");
    if (access_of(lost) != access_of(recovered))
        phrases.emplace_back("changes of ACLs, users, tokens or quotas");
    return phrases;
}

}  // namespace ottla::node
