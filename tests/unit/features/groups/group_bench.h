// SPDX-License-Identifier: Apache-2.0
// GroupBench: the groups machine with a log in memory, a clock and a cluster's topics.
#pragma once

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "features/groups/cluster_facts.h"
#include "features/groups/group_settings.h"
#include "features/groups/groups.h"
#include "features/groups/heartbeat_requests.h"
#include "features/groups/offsets/group_offsets.h"
#include "tests/unit/features/groups/group_words.h"

namespace ottla::coordinator {

class GroupBench : public testing::Test {
public:
    GroupBench() {
        settings.share.assignment_interval.ms = 0;
        settings.streams.assignment_interval.ms = 0;
        settings.streams.initial_rebalance_delay.ms = 0;
        reload();
    }

    /// 0 partitions delete it.
    void set_topic(const std::string& name, int32_t partitions) {
        metadata::Topic topic{name, topic_id(name), {}};
        for (int32_t i = 0; i < partitions; ++i)
            topic.partitions = topic.partitions.with(PartitionIndex{i},
                                                     std::make_shared<const metadata::Partition>());
        const auto shared = std::make_shared<const metadata::Topic>(topic);
        image_.topics =
            partitions == 0 ? image_.topics.without(name) : image_.topics.with(name, shared);
        image_.topics_by_id = partitions == 0 ? image_.topics_by_id.without(topic.id)
                                              : image_.topics_by_id.with(topic.id, shared);
        cluster.see(image_);
    }

    /// The dynamic settings of group "g".
    void configure(const metadata::ConfigValues& values) {
        image_.configs =
            image_.configs.with({metadata::ResourceType::group, "g"},
                                std::make_shared<const metadata::ConfigValues>(values));
        cluster.see(image_);
    }

    /// The last record of each key, except for tombstones.
    [[nodiscard]] std::map<size_t, StateRecord> compacted() const {
        std::map<std::string, size_t> last;
        for (size_t i = 0; i < log.size(); ++i) last[std::string(log[i].key.text())] = i;
        std::map<size_t, StateRecord> records;
        for (const auto& [key, index] : last) {
            if (log[index].value) records.emplace(index, log[index]);
        }
        return records;
    }

    /// Another coordinator loads the compacted log.
    void reload() {
        groups = std::make_unique<Groups>(settings, cluster);
        for (const auto& [index, record] : compacted()) replay(index);
        Effects effects;
        groups->loaded({now_, effects});
        perform(std::move(effects));
    }

    void pass(int64_t ms) {
        now_ = {now_.now + std::chrono::milliseconds(ms), WallTime{now_.wall.value() + ms}};
        Effects effects;
        groups->expire({now_, effects});
        perform(std::move(effects));
    }

    template <class Response, class Decide>
    Response call(Decide decide) {
        Effects effects;
        replies_.clear();
        decide(Ticket{1}, Turn{now_, effects});
        perform(std::move(effects));
        CHECK(replies_.size() == 1, "a request has one response");
        return replies_.front().answer.take<Response>();
    }

    ErrorCode commit(const std::string& member, int32_t epoch, int32_t partition) {
        protocol::OffsetCommitRequest request{
            .group_id = "g", .generation_id_or_member_epoch = epoch, .member_id = member};
        request.topics.push_back({"in", topic_id("in"), {{partition, 7}}});
        const auto response = call<protocol::OffsetCommitResponse>(
            [&](Ticket ticket, Turn step) { groups->commit(ticket, 9, request, step); });
        return ErrorCode{response.topics.at(0).partitions.at(0).error_code};
    }

    ErrorCode delete_group() {
        const auto results =
            call<std::vector<protocol::DeleteGroupsResponse::DeletableGroupResult>>(
                [&](Ticket ticket, Turn step) { groups->delete_groups(ticket, {"g"}, step); });
        return ErrorCode{results.at(0).error_code};
    }

    GroupSettings settings;
    ClusterFacts cluster;
    std::unique_ptr<Groups> groups;
    std::vector<StateRecord> log;
    /// The log rejects one append after so many more. Negative: none.
    int64_t appends_until_failure = -1;

private:
    void replay(size_t index) {
        const WallTime written = written_at_.try_emplace(index, now_.wall).first->second;
        EXPECT_TRUE(groups->replay({Offset{static_cast<int64_t>(index)}, kNoProducer, written},
                                   log[index]));
    }

    void perform(Effects effects) {
        replies_.insert(replies_.end(), effects.replies.begin(), effects.replies.end());
        for (Write& write : effects.writes) {
            Status appended;
            if (appends_until_failure-- == 0) {
                appended = fail(ErrorCode::not_enough_replicas);
            } else {
                for (const StateRecord& record : write.records) {
                    log.push_back(record);
                    replay(log.size() - 1);
                }
                replies_.insert(replies_.end(), write.replies.begin(), write.replies.end());
            }
            Effects more;
            if (write.next) write.next->run(appended, {now_, more});
            perform(std::move(more));
        }
    }

    metadata::MetadataImage image_;
    Moment now_{Instant{std::chrono::hours(1)}, WallTime{1'000'000'000'000}};
    std::vector<Reply> replies_;
    std::map<size_t, WallTime> written_at_;
};

}  // namespace ottla::coordinator
