// SPDX-License-Identifier: Apache-2.0
// Stories of consumer groups: a client that sends heartbeats as Kafka's does. It says what it reads when that has
// changed since it spoke last, and stops reading what it is told to give up, unless the story has it keep on.
#include <algorithm>

#include "features/groups/group_requests.h"
#include "tests/unit/features/groups/group_story.h"
#include "tests/unit/features/groups/group_words.h"

namespace ottla::coordinator {

void GroupStory::change_cluster(const StoryCommand& command) {
    const std::string& name = command.words.at(0);
    if (command.name == "configure") {
        image_.configs = image_.configs.with({metadata::ResourceType::group, name},
                                             std::make_shared<const metadata::ConfigValues>(
                                                 command.options.begin(), command.options.end()));
    } else if (const int64_t partitions = command.number("partitions", 3); partitions == 0) {
        image_.topics_by_id = image_.topics_by_id.without(image_.topic(name)->id);
        image_.topics = image_.topics.without(name);
    } else {
        metadata::Topic topic{name, topic_id(name), {}};
        topic.id.bytes.back() = static_cast<uint8_t>(command.number("incarnation", 0));
        for (int32_t i = 0; i < partitions; ++i) {
            topic.partitions = topic.partitions.with(PartitionIndex{i},
                                                     std::make_shared<const metadata::Partition>());
        }
        const auto shared = std::make_shared<const metadata::Topic>(std::move(topic));
        image_.topics_by_id = image_.topics_by_id.with(shared->id, shared);
        image_.topics = image_.topics.with(name, shared);
    }
    image_.end = image_.end + 1;
    cluster_.see(image_);
}

void GroupStory::beat(const StoryCommand& command, Turn turn) {
    const std::string& name = command.words.at(0);
    Actor& who = actor(name);
    if (who.member.empty()) who.member = name;
    if (const auto instance = command.find("instance")) who.instance = *instance;
    protocol::ConsumerGroupHeartbeatRequest request;
    request.group_id = command.text("group", "shop");
    request.member_id = command.text("id", who.member);
    request.instance_id = who.instance;
    request.member_epoch =
        static_cast<int32_t>(command.number("epoch", std::max(who.generation, 0)));
    request.subscribed_topic_regex = command.find("matching");
    request.server_assignor = command.find("assignor");
    if (const auto topics = command.find("topics")) request.subscribed_topic_names = parts(*topics);
    const bool joins = request.member_epoch == 0;
    if (joins) {
        who.reads.clear();
        who.told.reset();
        request.topic_partitions.emplace();
        request.rebalance_timeout_ms = static_cast<int32_t>(command.number("rebalance", 60'000));
        const bool says_topics = request.subscribed_topic_names || request.subscribed_topic_regex;
        if (!says_topics) request.subscribed_topic_names = {"orders"};
    } else if (who.told && command.find("keeps") != "yes") {
        who.reads = *std::exchange(who.told, std::nullopt);
        request.topic_partitions.emplace();
        for (const auto& [topic, partitions] : who.reads) {
            request.topic_partitions->push_back({topic, {partitions.begin(), partitions.end()}});
        }
    }
    Asker asker{name, "/192.0.2.1", static_cast<int16_t>(command.number("v", 1)), {}};
    asker.fresh_id.bytes[15] = ++ids_;
    const Ticket asked = ticket(name);
    if (const Status valid = refusal(settings_, asker.version, request); !valid) {
        turn.effects.reply(asked, error_answer(valid.error()));
        return;
    }
    groups_->heartbeat_consumer(asked, asker, request, turn);
}

/// `quit` for good, `pause` until it comes back under its instance id.
void GroupStory::part(const StoryCommand& command, Turn turn) {
    const std::string& name = command.words.at(0);
    protocol::ConsumerGroupHeartbeatRequest request;
    request.group_id = command.text("group", "shop");
    request.member_id = actor(name).member;
    request.instance_id = actor(name).instance;
    request.member_epoch = command.name == "quit" ? kLeaveEpoch : kAwayEpoch;
    groups_->heartbeat_consumer(ticket(name), {}, request, turn);
}

void GroupStory::hear(const std::string& name,
                      const protocol::ConsumerGroupHeartbeatResponse& response) {
    if (response.error_code != 0) return;
    Actor& who = actor(name);
    who.member = response.member_id.value_or("");
    who.generation = response.member_epoch;
    if (!response.assignment) return;
    who.told.emplace();
    for (const auto& topic : response.assignment->topic_partitions) {
        (*who.told)[topic.topic_id] = {topic.partitions.begin(), topic.partitions.end()};
    }
}

}  // namespace ottla::coordinator
