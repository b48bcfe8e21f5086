// SPDX-License-Identifier: Apache-2.0
// Runs the stories of tests/unit/scenarios/controller: each paragraph is a command, a line of dashes and what changed in
// the cluster. Commands:
//
//   brokers N [racks=a,b,...] [elr] [NAME=VALUE...]    N brokers join; settings of the controller
//   topic T 1,2,3 [NAME=VALUE...]        one partition, with these replicas and settings
//   after MILLISECONDS                   time passes, brokers send heartbeats, the controller looks after them
//   kill N...        the process is gone, and its connections are closed
//   cut N...         it is silent, and nobody sees a connection close
//   start N... [unclean] [new-disk]      `unclean`: it cannot tell whether it lost something
//   stop N...        in order, with its clients in mind
//   controller-changes                   another one takes office that heard nothing yet
//   isr T 1,2        the leader of T proposes these
//   move T 1,2,3     a reassignment
//   lose-disk N T    the replica of T lies in a directory that is gone
//   show T
//
// Covers controller/broker_sessions, controller/heartbeats, controller/isr_changes, controller/upkeep.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "metadata/changes.h"
#include "protocol/alter_partition_reassignments.h"
#include "tests/unit/controller/cluster_model.h"
#include "tests/unit/coordinator/stories.h"
#include "tests/unit/features/groups/group_story.h"

namespace ottla::controller::test {
namespace {

using coordinator::parts;
using coordinator::StoryCommand;
using metadata::MetadataImage;

std::string ids(const std::vector<BrokerId>& brokers) {
    std::string text;
    for (BrokerId broker : brokers)
        text += (text.empty() ? "" : ",") + std::to_string(broker.value());
    return text;
}

std::string describe(const std::string& topic, const metadata::Partition& partition) {
    std::string text = fmt::format("{}: ", topic);
    text += partition.leader == kNoBroker ? "nobody leads"
                                          : fmt::format("{} leads", partition.leader.value());
    text += fmt::format(" epoch {}, in sync {}", partition.leader_epoch.value(),
                        partition.isr.empty() ? "nobody" : ids(partition.isr));
    if (!partition.eligible.empty()) text += ", eligible " + ids(partition.eligible);
    if (partition.leader_recovery_state != 0) text += ", recovering";
    if (!partition.adding_replicas.empty()) text += ", adding " + ids(partition.adding_replicas);
    if (!partition.removing_replicas.empty()) {
        text += ", removing " + ids(partition.removing_replicas);
    }
    return text + "\n";
}

std::string describe(const MetadataImage& image, BrokerId id) {
    const metadata::Broker* const broker = image.broker(id);
    if (broker == nullptr) return fmt::format("broker {} is unregistered\n", id.value());
    const char* const state = broker->fenced                   ? "fenced"
                              : broker->in_controlled_shutdown ? "stopping"
                                                               : "live";
    return fmt::format("broker {} is {}\n", id.value(), state);
}

class Story {
public:
    std::string run(const StoryCommand& command) {
        if (command.name == "brokers") {
            found(command);
        } else if (!cluster_) {
            return "begin with brokers\n";
        } else {
            perform(command);
        }
        const std::string happened = std::exchange(happened_, {});
        return happened.empty() ? "nothing\n" : happened;
    }

private:
    void found(const StoryCommand& command) {
        Settings settings;
        for (const auto& [name, value] : command.options) {
            if (name == "racks") continue;
            const Status set = settings.set(name, value, Settings::Source::file);
            EXPECT_TRUE(set) << set.error().detail;
        }
        const bool elr = has(command, "elr");
        cluster_ = std::make_unique<ClusterModel>(settings, elr);
        const std::vector<std::string> racks = parts(command.text("racks", ""));
        for (int32_t id = 1; id <= std::stoi(command.words.at(0)); ++id) {
            if (!racks.empty()) {
                cluster_->nodes[id].rack = racks[static_cast<size_t>(id - 1) % racks.size()];
            }
            cluster_->start(id);
        }
        cluster_->changed = [this](const MetadataImage& before, const MetadataImage& after) {
            tell(before, after);
        };
    }

    void perform(const StoryCommand& command) {
        const std::string& name = command.name;
        if (name == "topic") {
            cluster_->create(command.words.at(0), numbers(command.words.at(1)),
                             {command.options.begin(), command.options.end()});
        } else if (name == "after") {
            cluster_->pass(std::chrono::milliseconds(std::stoi(command.words.at(0))));
        } else if (name == "controller-changes") {
            cluster_->change_controller();
        } else if (name == "isr") {
            const ErrorCode code =
                cluster_->propose_isr(command.words.at(0), numbers(command.words.at(1)));
            if (code != ErrorCode::none) happened_ += fmt::format("answer: {}\n", name_of(code));
        } else if (name == "move") {
            move(command.words.at(0), numbers(command.words.at(1)));
        } else if (name == "lose-disk") {
            lose_disk(std::stoi(command.words.at(0)), command.words.at(1));
        } else if (name == "show") {
            happened_ += describe(command.words.at(0), cluster_->partition(command.words.at(0)));
        } else {
            for (const std::string& word : command.words) {
                if (std::isdigit(word.front()) != 0) perform_on(command, std::stoi(word));
            }
        }
    }

    void perform_on(const StoryCommand& command, int32_t id) {
        if (command.name == "kill") {
            cluster_->kill(id);
        } else if (command.name == "cut") {
            cluster_->kill(id, true);
        } else if (command.name == "stop") {
            cluster_->stop(id);
        } else if (command.name == "start") {
            if (has(command, "new-disk")) ++cluster_->nodes.at(id).disks;
            cluster_->start(id, !has(command, "unclean") && !has(command, "new-disk"));
        } else {
            happened_ += "no such command\n";
        }
    }

    void move(const std::string& topic, const std::vector<int32_t>& replicas) {
        protocol::AlterPartitionReassignmentsRequest request;
        auto& of_topic = request.topics.emplace_back();
        of_topic.name = topic;
        of_topic.partitions.push_back({0, replicas});
        const auto response = cluster_->ask(request);
        EXPECT_EQ(response.responses.at(0).partitions.at(0).error_code, 0);
    }

    void lose_disk(int32_t id, const std::string& topic) {
        protocol::AssignReplicasToDirsRequest request;
        request.broker_id = id;
        request.broker_epoch = cluster_->nodes.at(id).epoch;
        const Uuid lost{{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 2}};
        request.directories = {{lost, {{cluster_->image().topic(topic)->id, {{0}}}}}};
        const auto response = cluster_->ask(request);
        EXPECT_EQ(response.directories.at(0).topics.at(0).partitions.at(0).error_code, 0);
    }

    void tell(const MetadataImage& before, const MetadataImage& after) {
        const metadata::MetadataChanges changes = metadata::changes_between(before, after);
        for (const BrokerId id : changes.brokers) happened_ += describe(after, id);
        for (const metadata::TopicChange& change : changes.topics) {
            for (const PartitionIndex index : change.partitions) {
                happened_ += describe(change.after->name, *change.after->partition(index));
            }
        }
    }

    static std::vector<int32_t> numbers(const std::string& text) {
        std::vector<int32_t> values;
        for (const std::string& part : parts(text)) values.push_back(std::stoi(part));
        return values;
    }
    static bool has(const StoryCommand& command, const std::string& word) {
        return std::ranges::find(command.words, word) != command.words.end();
    }

    std::unique_ptr<ClusterModel> cluster_;
    std::string happened_;
};

class ControllerScenario : public testing::TestWithParam<std::string> {};

TEST_P(ControllerScenario, TellsTheSameStory) {
    Story story;
    ottla::test::run_story(
        OTTLA_CONTROLLER_SCENARIOS, GetParam(),
        [&story](const std::string& line) { return story.run(StoryCommand(line)); });
}

INSTANTIATE_TEST_SUITE_P(Stories,
                         ControllerScenario,
                         testing::ValuesIn(ottla::test::stories_in(OTTLA_CONTROLLER_SCENARIOS)),
                         ottla::test::story_name);

}  // namespace
}  // namespace ottla::controller::test
