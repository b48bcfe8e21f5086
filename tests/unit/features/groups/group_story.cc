// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/features/groups/group_story.h"

#include <gtest/gtest.h>

#include <fmt/format.h>

#include "features/groups/group_requests.h"
#include "tests/unit/features/groups/group_words.h"

namespace ottla::coordinator {

namespace {

constexpr const char* kGroup = "shop";

struct Place {
    std::string topic;
    int32_t partition = 0;
    int64_t offset = 0;
};

/// "orders-0=17" or "orders-0"
Place parse_place(const std::string& word) {
    const size_t equals = word.find('=');
    const std::string name = word.substr(0, equals);
    const size_t dash = name.rfind('-');
    Place place{name.substr(0, dash), std::stoi(name.substr(dash + 1))};
    if (equals != std::string::npos) place.offset = std::stoll(word.substr(equals + 1));
    return place;
}

/// What a consumer says about itself: version 0, its topics, no user data.
Buffer subscription(const std::vector<std::string>& topics) {
    std::string bytes("\0\0\0\0\0", 5);
    bytes += static_cast<char>(topics.size());
    for (const std::string& topic : topics) {
        bytes += '\0';
        bytes += static_cast<char>(topic.size());
        bytes += topic;
    }
    bytes += "\xFF\xFF\xFF\xFF";
    return Buffer::copy_of(bytes);
}

Uuid id_of(const metadata::MetadataImage& image, const std::string& name) {
    const metadata::TopicPtr topic = image.topic(name);
    return topic ? topic->id : Uuid{};
}

ErrorCode parse_code(const std::string& name) {
    for (int16_t code = 1; code <= 136; ++code) {
        if (name_of(static_cast<ErrorCode>(code)) == name) return static_cast<ErrorCode>(code);
    }
    return ErrorCode::unknown_server_error;
}

}  // namespace

std::vector<std::string> parts(const std::string& text) {
    std::vector<std::string> result;
    std::istringstream in(text);
    for (std::string part; std::getline(in, part, ',');) result.push_back(part);
    return result;
}

StoryCommand::StoryCommand(const std::string& line) {
    std::istringstream in(line);
    in >> name;
    for (std::string word; in >> word;) {
        const size_t equals = word.find('=');
        // Offsets are words: "orders-0=17".
        const bool is_option =
            equals != std::string::npos &&
            word.substr(0, equals).find_first_of("0123456789") == std::string::npos;
        if (is_option) {
            options[word.substr(0, equals)] = word.substr(equals + 1);
        } else {
            words.push_back(word);
        }
    }
}

int64_t StoryCommand::number(const std::string& option, int64_t otherwise) const {
    const auto found = options.find(option);
    return found == options.end() ? otherwise : std::stoll(found->second);
}

std::string StoryCommand::text(const std::string& option, const std::string& otherwise) const {
    return find(option).value_or(otherwise);
}

std::optional<std::string> StoryCommand::find(const std::string& option) const {
    const auto found = options.find(option);
    if (found == options.end()) return std::nullopt;
    return found->second;
}

GroupStory::GroupStory() : moment_{Instant{std::chrono::hours(1)}, WallTime{1'000'000'000'000}} {
    groups_.emplace(settings_, cluster_);
    Effects effects;
    groups_->loaded({moment_, effects});
    perform(std::move(effects));
}

void GroupStory::say(const std::string& line) { said_ += shorten_ids(line) + "\n"; }

Ticket GroupStory::ticket(const std::string& who) {
    const Ticket next{++tickets_};
    asked_[next] = who;
    return next;
}

std::string GroupStory::run(const StoryCommand& command) {
    said_.clear();
    Effects effects;
    const Turn turn{moment_, effects};
    if (command.name == "set") {
        set(command);
    } else if (command.name == "restart") {
        restart();
    } else if (command.name == "topic" || command.name == "configure") {
        change_cluster(command);
    } else if (command.name == "after") {
        pass(std::stoll(command.words.at(0)));
    } else if (command.name == "hold") {
        holds_ = true;
    } else if (command.name == "refuse") {
        refusals_.assign(static_cast<size_t>(command.number("behind", 0)), ErrorCode::none);
        for (const std::string& code : command.words) refusals_.push_back(parse_code(code));
    } else if (command.name == "committed" || command.name == "failed") {
        holds_ = false;
        const Status outcome = command.name == "committed"
                                   ? Status()
                                   : fail(parse_code(command.words.at(0)), "the story says so");
        for (Held& held : std::exchange(held_, {})) commit_write(std::move(held), outcome);
    } else if (command.name == "marker") {
        const RecordPlace marker{Offset{static_cast<int64_t>(log_.size())},
                                 ProducerId{std::stoll(command.words.at(0))}};
        const bool commits = command.words.at(1) == "commit";
        groups_->end_transaction(marker, commits);
        log_.push_back({marker, std::nullopt, commits});
    } else if (!ask_group(command, turn) && !ask_admin(command, turn)) {
        say("no such command");
    }
    perform(std::move(effects));
    return said_.empty() ? "nothing\n" : said_;
}

void GroupStory::set(const StoryCommand& command) {
    const auto number = [&command](const char* name, auto& value) {
        value = static_cast<std::remove_reference_t<decltype(value)>>(
            command.number(name, static_cast<int64_t>(value)));
    };
    number("initial-delay", settings_.initial_rebalance_delay_ms);
    number("max-size", settings_.max_size);
    number("metadata-bytes", settings_.offset_metadata_max_bytes);
    number("retention", settings_.offsets_retention_ms);
    number("check-interval", settings_.offsets_check_interval_ms);
    number("assignment-interval", settings_.consumer.assignment_interval.ms);
    number("max-consumers", settings_.consumer.max_size);
    if (const auto policy = command.find("migration")) {
        settings_.consumer.migration = {*policy == "upgrade" || *policy == "bidirectional",
                                        *policy == "downgrade" || *policy == "bidirectional"};
    }
    restart();
}

void GroupStory::restart() {
    groups_.emplace(settings_, cluster_);
    held_.clear();
    asked_.clear();
    for (const Entry& entry : log_) {
        if (entry.record) {
            EXPECT_TRUE(groups_->replay(entry.place, *entry.record));
        } else {
            groups_->end_transaction(entry.place, entry.committed);
        }
    }
    Effects effects;
    groups_->loaded({moment_, effects});
    perform(std::move(effects));
}

void GroupStory::pass(int64_t milliseconds) {
    const Instant end = moment_.now + std::chrono::milliseconds(milliseconds);
    while (true) {
        const Instant next = std::min(groups_->next_deadline(), end);
        const auto step = std::chrono::duration_cast<std::chrono::milliseconds>(next - moment_.now);
        moment_.now = std::max(next, moment_.now);
        moment_.wall = WallTime{moment_.wall.value() + std::max<int64_t>(step.count(), 0)};
        if (groups_->next_deadline() > moment_.now) break;
        Effects effects;
        groups_->expire({moment_, effects});
        perform(std::move(effects));
    }
}

bool GroupStory::ask_group(const StoryCommand& command, Turn turn) {
    if (command.name == "join") {
        join(command, turn);
    } else if (command.name == "sync") {
        sync(command, turn);
    } else if (command.name == "heartbeat") {
        heartbeat(command, turn);
    } else if (command.name == "leave") {
        leave(command, turn);
    } else if (command.name == "commit") {
        commit(command, turn);
    } else if (command.name == "commit-in-transaction") {
        commit_in_transaction(command, turn);
    } else if (command.name == "fetch") {
        fetch(command, turn);
    } else if (command.name == "beat") {
        beat(command, turn);
    } else if (command.name == "quit" || command.name == "pause") {
        part(command, turn);
    } else {
        return false;
    }
    return true;
}

bool GroupStory::ask_admin(const StoryCommand& command, Turn turn) {
    if (command.name == "delete-offsets") {
        delete_offsets(command, turn);
    } else if (command.name == "list") {
        list(command, turn);
    } else if (command.name == "describe") {
        const auto version = static_cast<int16_t>(command.number("v", 5));
        groups_->describe(ticket("admin"), version, command.words, turn);
    } else if (command.name == "describe-consumer") {
        groups_->describe_consumer(ticket("admin"), command.words.at(0), turn);
    } else if (command.name == "delete") {
        groups_->delete_groups(ticket("admin"), command.words, turn);
    } else if (command.name == "topics-gone") {
        groups_->topics_deleted({command.words.begin(), command.words.end()}, turn);
    } else {
        return false;
    }
    return true;
}

void GroupStory::join(const StoryCommand& command, Turn turn) {
    const std::string& name = command.words.at(0);
    Actor& who = actor(name);
    if (const auto instance = command.find("instance")) who.instance = *instance;
    protocol::JoinGroupRequest request;
    request.group_id = command.text("group", kGroup);
    request.session_timeout_ms = static_cast<int32_t>(command.number("session", 10'000));
    request.rebalance_timeout_ms = static_cast<int32_t>(command.number("rebalance", 60'000));
    request.member_id = command.find("id") ? full_id(*command.find("id")) : who.member;
    if (command.find("id") == "-") request.member_id.clear();
    request.group_instance_id = who.instance;
    request.protocol_type = command.text("type", "consumer");
    request.reason = command.find("reason");
    for (const std::string& protocol : parts(command.text("protocols", "range"))) {
        request.protocols.push_back(
            {protocol, subscription(parts(command.text("topics", "orders")))});
    }
    Asker asker{command.text("client", name),
                "/192.0.2.1",
                static_cast<int16_t>(command.number("v", 9)),
                {}};
    asker.fresh_id.bytes[15] = ++ids_;
    normalize(asker.version, request);
    const Ticket asked = ticket(name);
    if (const ErrorCode code = refusal(settings_, request); code != ErrorCode::none) {
        turn.effects.reply(asked, error_answer(request, code));
        return;
    }
    groups_->join(asked, asker, request, turn);
}

void GroupStory::sync(const StoryCommand& command, Turn turn) {
    const std::string& name = command.words.at(0);
    const Actor& who = actor(name);
    protocol::SyncGroupRequest request;
    request.group_id = command.text("group", kGroup);
    request.generation_id = static_cast<int32_t>(command.number("generation", who.generation));
    request.member_id = who.member;
    request.group_instance_id = who.instance;
    request.protocol_type = command.text("type", "consumer");
    request.protocol_name = command.text("protocol", "range");
    for (const std::string& part : parts(command.text("assign", ""))) {
        const size_t colon = part.find(':');
        request.assignments.push_back({actor(part.substr(0, colon)).member,
                                       Buffer::copy_of(std::string_view(part).substr(colon + 1))});
    }
    const Ticket asked = ticket(name);
    if (const ErrorCode code = refusal(5, request); code != ErrorCode::none) {
        turn.effects.reply(asked, error_answer(request, code));
        return;
    }
    groups_->sync(asked, request, turn);
}

void GroupStory::heartbeat(const StoryCommand& command, Turn turn) {
    const std::string& name = command.words.at(0);
    const Actor& who = actor(name);
    const auto generation = static_cast<int32_t>(command.number("generation", who.generation));
    groups_->heartbeat(ticket(name),
                       {command.text("group", kGroup), generation, who.member, who.instance}, turn);
}

void GroupStory::leave(const StoryCommand& command, Turn turn) {
    protocol::LeaveGroupRequest request;
    request.group_id = command.text("group", kGroup);
    for (const std::string& name : command.words) {
        request.members.push_back(
            {actor(name).member, actor(name).instance, command.find("reason")});
    }
    if (const auto instance = command.find("instance"))
        request.members.push_back({"", *instance, {}});
    groups_->leave(ticket(command.words.empty() ? "admin" : command.words.front()), request, turn);
}

void GroupStory::commit(const StoryCommand& command, Turn turn) {
    const std::string& name = command.words.at(0);
    protocol::OffsetCommitRequest request;
    request.group_id = command.text("group", kGroup);
    if (name != "nobody") {
        request.member_id = actor(name).member;
        request.group_instance_id = actor(name).instance;
        request.generation_id_or_member_epoch = actor(name).generation;
    }
    request.generation_id_or_member_epoch =
        static_cast<int32_t>(command.number("generation", request.generation_id_or_member_epoch));
    request.retention_time_ms = command.number("retention", -1);
    for (size_t i = 1; i < command.words.size(); ++i) {
        const Place place = parse_place(command.words[i]);
        request.topics.push_back(
            {.name = place.topic,
             .topic_id = id_of(image_, place.topic),
             .partitions = {{place.partition, place.offset, -1, command.find("metadata")}}});
    }
    groups_->commit(ticket(name), static_cast<int16_t>(command.number("v", 9)), request, turn);
}

void GroupStory::commit_in_transaction(const StoryCommand& command, Turn turn) {
    protocol::TxnOffsetCommitRequest request;
    request.group_id = command.text("group", kGroup);
    request.producer_id = std::stoll(command.words.at(0));
    if (const auto member = command.find("as")) request.member_id = actor(*member).member;
    request.generation_id_or_member_epoch = static_cast<int32_t>(command.number("generation", -1));
    for (size_t i = 1; i < command.words.size(); ++i) {
        const Place place = parse_place(command.words[i]);
        request.topics.push_back(
            {.name = place.topic,
             .topic_id = id_of(image_, place.topic),
             .partitions = {{place.partition, place.offset, -1, command.find("metadata")}}});
    }
    const auto version = static_cast<int16_t>(command.number("v", 5));
    groups_->commit_in_transaction(ticket("producer"), version, request, turn);
}

void GroupStory::fetch(const StoryCommand& command, Turn turn) {
    OffsetsAsked asked{command.text("group", kGroup), std::nullopt, command.find("stable") == "yes",
                       std::nullopt, -1};
    if (const auto member = command.find("as")) {
        asked.member = actor(*member).member;
        asked.member_epoch =
            static_cast<int32_t>(command.number("epoch", actor(*member).generation));
    }
    for (const std::string& word : command.words) {
        const Place place = parse_place(word);
        if (!asked.topics) asked.topics.emplace();
        asked.topics->push_back({.name = place.topic, .partition_indexes = {place.partition}});
    }
    groups_->fetch(ticket("admin"), asked, turn);
}

void GroupStory::delete_offsets(const StoryCommand& command, Turn turn) {
    protocol::OffsetDeleteRequest request{.group_id = command.text("group", kGroup)};
    for (const std::string& word : command.words) {
        const Place place = parse_place(word);
        request.topics.push_back({place.topic, {{place.partition}}});
    }
    groups_->delete_offsets(ticket("admin"), request, turn);
}

void GroupStory::list(const StoryCommand& command, Turn turn) {
    groups_->list(ticket("admin"),
                  {parts(command.text("states", "")), parts(command.text("types", ""))}, turn);
}

void GroupStory::perform(Effects effects) {
    for (const std::string& note : effects.notes) say("log: " + note);
    for (const Reply& reply : effects.replies) tell(reply);
    for (Write& write : effects.writes) keep(std::move(write));
}

void GroupStory::refuse(Write write, ErrorCode code) {
    say(fmt::format("the log refuses {} records", write.records.size()));
    const Status refused = fail(code, "the story says so");
    Effects more;
    if (write.next) write.next->run(refused, {moment_, more});
    commit_write({std::move(write), Offset{0}}, refused);
    perform(std::move(more));
}

void GroupStory::keep(Write write) {
    if (!refusals_.empty()) {
        const ErrorCode code = refusals_.front();
        refusals_.pop_front();
        if (code != ErrorCode::none) return refuse(std::move(write), code);
    }
    Effects later;
    for (const StateRecord& record : write.records) {
        say("write " + in_words(record));
        const RecordPlace place{Offset{static_cast<int64_t>(log_.size())}, write.transaction,
                                moment_.wall};
        log_.push_back({place, record});
        if (write.id == 0) {
            EXPECT_TRUE(groups_->replay(place, record));
        }
    }
    if (write.next) {
        Effects more;
        write.next->run(Status(), {moment_, more});
        // It is appended behind these, and committed after them.
        later = std::move(more);
    }
    Held held{std::move(write), Offset{static_cast<int64_t>(log_.size())}};
    if (holds_) {
        held_.push_back(std::move(held));
    } else {
        commit_write(std::move(held), Status());
    }
    perform(std::move(later));
}

void GroupStory::commit_write(Held held, const Status& outcome) {
    for (const Reply& reply : held.write.replies) {
        if (outcome) {
            tell(reply);
        } else {
            say(asked_[reply.ticket] + ": failed " + std::string(name_of(outcome.error().code)));
        }
    }
    if (held.write.id == 0) return;
    Effects effects;
    groups_->written(held.write.id, outcome, {moment_, effects});
    perform(std::move(effects));
}

void GroupStory::tell(const Reply& reply) {
    const auto asked = asked_.find(reply.ticket);
    ASSERT_NE(asked, asked_.end()) << "answered twice";
    const std::string name = asked->second;
    asked_.erase(asked);
    if (const auto* joined = reply.answer.as<protocol::JoinGroupResponse>()) {
        actor(name).member = joined->member_id;
        if (joined->error_code == 0) actor(name).generation = joined->generation_id;
    }
    if (const auto* beaten = reply.answer.as<protocol::ConsumerGroupHeartbeatResponse>()) {
        hear(name, *beaten);
    }
    const bool waits = !held_.empty() && reply.after > held_.front().end - 1;
    say(name + ": " + in_words(reply.answer) + (waits ? " (once that is committed)" : ""));
}

}  // namespace ottla::coordinator
