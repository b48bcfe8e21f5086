// SPDX-License-Identifier: Apache-2.0
// A story about groups: commands in words, and what the machine did in words. It stands in for shell
// and log: records are kept and replayed as replicated_machine.h does, each write is committed at once
// unless the story holds it. Member ids are shortened to `name-01`.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

#include "features/groups/classic/classic_groups.h"
#include "features/groups/cluster_facts.h"
#include "features/groups/consumer/consumer_groups.h"
#include "features/groups/group_settings.h"
#include "features/groups/groups.h"
#include "features/groups/offsets/group_offsets.h"

namespace ottla::coordinator {

struct StoryCommand {
    std::string name;
    std::vector<std::string> words;
    std::map<std::string, std::string> options;

    explicit StoryCommand(const std::string& line);
    [[nodiscard]] int64_t number(const std::string& option, int64_t otherwise) const;
    [[nodiscard]] std::string text(const std::string& option, const std::string& otherwise) const;
    [[nodiscard]] std::optional<std::string> find(const std::string& option) const;
};

/// "a,b" as two; nothing is none.
std::vector<std::string> parts(const std::string& text);

class GroupStory {
public:
    GroupStory();
    std::string run(const StoryCommand& command);

private:
    struct Actor {
        std::string member;
        std::optional<std::string> instance;
        int32_t generation = -1;  ///< or its epoch
        /// In a consumer group: what it reads, and what it was told to read since it spoke last.
        Assignment reads;
        std::optional<Assignment> told;
    };
    /// A record, or the end of a transaction.
    struct Entry {
        RecordPlace place;
        std::optional<StateRecord> record;
        bool committed = false;
    };
    struct Held {
        Write write;
        Offset end;
    };

    void set(const StoryCommand& command);
    void restart();
    void join(const StoryCommand& command, Turn turn);
    void sync(const StoryCommand& command, Turn turn);
    void heartbeat(const StoryCommand& command, Turn turn);
    void leave(const StoryCommand& command, Turn turn);
    void commit(const StoryCommand& command, Turn turn);
    void commit_in_transaction(const StoryCommand& command, Turn turn);
    void fetch(const StoryCommand& command, Turn turn);
    // consumer_story.cc
    void change_cluster(const StoryCommand& command);
    void beat(const StoryCommand& command, Turn turn);
    void part(const StoryCommand& command, Turn turn);
    void hear(const std::string& name, const protocol::ConsumerGroupHeartbeatResponse& response);
    void delete_offsets(const StoryCommand& command, Turn turn);
    void list(const StoryCommand& command, Turn turn);
    void pass(int64_t milliseconds);

    bool ask_group(const StoryCommand& command, Turn turn);
    bool ask_admin(const StoryCommand& command, Turn turn);
    Ticket ticket(const std::string& who);
    Actor& actor(const std::string& name) { return actors_[name]; }
    void perform(Effects effects);
    void keep(Write write);
    void refuse(Write write, ErrorCode code);
    void commit_write(Held held, const Status& outcome);
    void say(const std::string& line);
    void tell(const Reply& reply);

    GroupSettings settings_;
    metadata::MetadataImage image_;
    ClusterFacts cluster_;
    std::optional<Groups> groups_;
    Moment moment_;
    std::vector<Entry> log_;
    std::vector<Held> held_;
    bool holds_ = false;
    /// What the log says to the next appends; none: it takes that one.
    std::deque<ErrorCode> refusals_;
    std::map<std::string, Actor> actors_;
    std::map<Ticket, std::string> asked_;
    uint64_t tickets_ = 0;
    uint8_t ids_ = 0;
    std::string said_;
};

}  // namespace ottla::coordinator
