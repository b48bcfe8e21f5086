// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/features/transactions/transaction_story.h"

#include <gtest/gtest.h>

#include <fmt/format.h>

namespace ottla::coordinator {

namespace {

using protocol::DescribeTransactionsResponse;
using protocol::ListTransactionsResponse;
using std::chrono::milliseconds;

std::string in_words(const PartitionNames& partitions) {
    std::string text;
    for (const auto& [topic, indexes] : partitions) {
        for (const int32_t index : indexes) text += fmt::format(" {}-{}", topic, index);
    }
    return text.empty() ? " no partitions" : text;
}

std::string in_words(const ProducerIdentity& producer) {
    return fmt::format("{}/{}", producer.id.value(), producer.epoch.value());
}

/// "100/3"
ProducerIdentity parse_producer(const std::string& text) {
    const size_t slash = text.find('/');
    return {ProducerId{std::stoll(text.substr(0, slash))},
            ProducerEpoch{static_cast<int16_t>(std::stoi(text.substr(slash + 1)))}};
}

/// "orders-0" ...
PartitionNames parse_partitions(const std::vector<std::string>& words) {
    PartitionNames partitions;
    for (size_t i = 1; i < words.size(); ++i) {
        const size_t dash = words[i].rfind('-');
        partitions[words[i].substr(0, dash)].insert(std::stoi(words[i].substr(dash + 1)));
    }
    return partitions;
}

std::string in_words(const StateRecord& record) {
    const std::string id = **transactional_id(record);
    if (!record.value) return "no " + id;
    const Transaction one = *read_transaction(*record.value);
    std::string text = fmt::format("{} {} {}", id, name_of(one.state), in_words(one.producer));
    if (one.next_id != kNoProducer) text += fmt::format(" then {}", one.next_id.value());
    return one.partitions.empty() ? text : text + in_words(one.partitions);
}

}  // namespace

TransactionStory::TransactionStory()
    : moment_{Instant{std::chrono::hours(1)}, WallTime{1'000'000'000'000}} {
    restart();
}

std::string TransactionStory::run(const StoryCommand& command) {
    said_.clear();
    if (command.name == "set") {
        set(command);
    } else if (command.name == "restart") {
        restart();
    } else if (command.name == "after") {
        pass(std::stoll(command.words.at(0)));
    } else if (command.name == "reject-next-write") {
        rejects_next_write_ = true;
    } else if (command.name == "hold") {
        holds_ = true;
    } else if (command.name == "committed" || command.name == "failed") {
        holds_ = false;
        for (const Write& write : std::exchange(held_, {})) {
            if (command.name == "failed") {
                fail_write(write, ErrorCode::request_timed_out);
            } else {
                for (const Reply& reply : write.replies) tell(reply);
            }
        }
    } else if (command.name == "init") {
        init(command);
    } else if (command.name == "add" || command.name == "verify") {
        add(command);
    } else if (command.name == "end") {
        end(command);
    } else if (command.name == "became") {
        become(command);
    } else if (command.name == "markers-written") {
        markers_written();
    } else if (!ask_admin(command)) {
        say("no such command");
    }
    while (!again_.empty()) {
        for (Asked& asked : std::exchange(again_, {})) ask(std::move(asked));
    }
    return said_.empty() ? "nothing\n" : said_;
}

void TransactionStory::set(const StoryCommand& command) {
    settings_.version = static_cast<int16_t>(command.number("version", settings_.version));
    settings_.expiration_ms = command.number("expiration", settings_.expiration_ms);
    patience_ = milliseconds(command.number("patience", 0));
}

void TransactionStory::restart() {
    transactions_.emplace(settings_);
    holds_ = false;
    held_.clear();
    asked_.clear();
    endings_.clear();
    seen_ = 0;
    for (const Entry& entry : log_) {
        EXPECT_TRUE(transactions_->replay(entry.place, entry.record));
    }
    Effects effects;
    transactions_->loaded({moment_, effects});
    perform(std::move(effects));
    look_for_endings();
}

void TransactionStory::pass(int64_t time) {
    const Instant end = moment_.now + milliseconds(time);
    while (true) {
        const Instant next = std::min(transactions_->next_deadline(), end);
        const auto step = std::chrono::duration_cast<milliseconds>(next - moment_.now);
        moment_.now = std::max(next, moment_.now);
        moment_.wall = WallTime{moment_.wall.value() + std::max<int64_t>(step.count(), 0)};
        if (transactions_->next_deadline() > moment_.now) break;
        Effects effects;
        transactions_->expire({moment_, effects});
        perform(std::move(effects));
    }
}

Instant TransactionStory::connected(const StoryCommand& command) const {
    return Instant{std::chrono::seconds(command.number("connection", 0))};
}

void TransactionStory::init(const StoryCommand& command) {
    InitAsk asked{.id = command.text("id", "shop"),
                  .timeout_ms = static_cast<int32_t>(command.number("timeout", 60'000))};
    const std::string& who = command.words.at(0);
    if (command.find("resume") == "yes") asked.expected = producers_[who];
    if (const auto expected = command.find("from")) asked.expected = parse_producer(*expected);
    ask({who, [this, asked](Ticket ticket, Turn turn, ProducerId fresh) {
             InitAsk now = asked;
             now.fresh = fresh;
             transactions_->answer(ticket, now, patience_, turn);
         }});
}

/// After so many transactions that nobody wants to read of them.
void TransactionStory::become(const StoryCommand& command) {
    const ProducerIdentity producer = parse_producer(command.words.at(1));
    const Transaction one{.producer = producer,
                          .previous_id = producer.id,
                          .timeout_ms = 60'000,
                          .updated = moment_.wall};
    producers_[command.words.at(0)] = producer;
    Write write;
    write.records.push_back(transaction_record("shop", one, settings_.version));
    keep(std::move(write));
}

void TransactionStory::add(const StoryCommand& command) {
    const std::string& who = command.words.at(0);
    const AddAsk asked{.id = command.text("id", "shop"),
                       .producer = producers_[who],
                       .partitions = parse_partitions(command.words),
                       .verifies = command.name == "verify",
                       .version = static_cast<int16_t>(command.number("v", settings_.version)),
                       .connected = connected(command)};
    ask({who, [this, asked](Ticket ticket, Turn turn, ProducerId) {
             transactions_->answer(ticket, asked, patience_, turn);
         }});
}

void TransactionStory::end(const StoryCommand& command) {
    const std::string& who = command.words.at(0);
    const auto as = command.find("as");
    const EndAsk asked{.id = command.text("id", "shop"),
                       .producer = as ? parse_producer(*as) : producers_[who],
                       .commits = command.words.at(1) == "commit",
                       .version = static_cast<int16_t>(command.number("v", settings_.version)),
                       .connected = connected(command)};
    ask({who, [this, asked](Ticket ticket, Turn turn, ProducerId fresh) {
             EndAsk now = asked;
             now.fresh = fresh;
             transactions_->answer(ticket, now, patience_, turn);
         }});
}

bool TransactionStory::ask_admin(const StoryCommand& command) {
    if (command.name == "describe") {
        ask({"admin", [this, ids = command.words](Ticket ticket, Turn turn, ProducerId) {
                 transactions_->describe(ticket, ids, turn);
             }});
        return true;
    }
    if (command.name != "list") return false;
    protocol::ListTransactionsRequest request;
    if (const auto state = command.find("state")) request.state_filters = {*state};
    if (const auto id = command.find("producer")) request.producer_id_filters = {std::stoll(*id)};
    request.duration_filter = command.number("older", -1);
    ask({"admin", [this, request](Ticket ticket, Turn turn, ProducerId) {
             transactions_->list(ticket, request, turn);
         }});
    return true;
}

void TransactionStory::ask(Asked asked) {
    const Ticket ticket{++tickets_};
    asked_[ticket] = asked;
    Effects effects;
    asked.question(ticket, {moment_, effects}, asked.fresh);
    perform(std::move(effects));
}

void TransactionStory::look_for_endings() {
    finisher_ = Ticket{++tickets_};
    Effects effects;
    transactions_->next_endings(finisher_, seen_, {moment_, effects});
    perform(std::move(effects));
}

void TransactionStory::markers_written() {
    const std::vector<uint64_t> done = std::exchange(endings_, {});
    ask({"finisher", [this, done](Ticket ticket, Turn turn, ProducerId) {
             transactions_->finished(ticket, done, turn);
         }});
}

void TransactionStory::perform(Effects effects) {
    for (const std::string& note : effects.notes) say("log: " + note);
    for (const Reply& reply : effects.replies) tell(reply);
    for (Write& write : effects.writes) keep(std::move(write));
}

void TransactionStory::keep(Write write) {
    if (std::exchange(rejects_next_write_, false)) {
        say("write rejected");
        return fail_write(write, ErrorCode::not_enough_replicas);
    }
    for (const StateRecord& record : write.records) {
        say("write " + in_words(record));
        const RecordPlace place{Offset{static_cast<int64_t>(log_.size())}};
        log_.push_back({place, record});
        EXPECT_TRUE(transactions_->replay(place, record));
    }
    if (holds_) {
        held_.push_back(std::move(write));
    } else {
        for (const Reply& reply : write.replies) tell(reply);
    }
}

void TransactionStory::fail_write(const Write& write, ErrorCode why) {
    for (const Reply& reply : write.replies) {
        if (reply.ticket == finisher_) {
            look_for_endings();
            continue;
        }
        say(fmt::format("{}: failed {}", asked_.at(reply.ticket).who, name_of(why)));
        asked_.erase(reply.ticket);
    }
}

void TransactionStory::tell(const Reply& reply) {
    if (const auto* endings = reply.answer.as<std::vector<EndingTransaction>>()) {
        for (const EndingTransaction& ending : *endings) {
            say(fmt::format("markers: {} {} {}{}", ending.id, ending.committed ? "commit" : "abort",
                            in_words(ending.producer), in_words(ending.partitions)));
            endings_.push_back(ending.order);
            seen_ = ending.order;
        }
        look_for_endings();
        return;
    }
    const auto found = asked_.find(reply.ticket);
    ASSERT_NE(found, asked_.end()) << "answered twice";
    const Asked asked = found->second;
    asked_.erase(found);
    if (const auto* answer = reply.answer.as<TransactionAnswer>()) {
        tell(asked, *answer);
    } else if (const auto* states =
                   reply.answer.as<std::vector<DescribeTransactionsResponse::TransactionState>>()) {
        for (const auto& state : *states) {
            std::string text =
                fmt::format("{} {} {}/{}", state.transactional_id, state.transaction_state,
                            state.producer_id, state.producer_epoch);
            for (const auto& topic : state.topics) text += " " + topic.topic;
            say(state.error_code == 0 ? text : state.transactional_id + " is not known");
        }
    } else if (const auto* listed =
                   reply.answer.as<std::vector<ListTransactionsResponse::TransactionState>>()) {
        for (const auto& one : *listed) {
            say(fmt::format("{} {}", one.transactional_id, one.transaction_state));
        }
    } else if (const auto* finished = reply.answer.as<size_t>()) {
        say(fmt::format("finisher: {} complete", *finished));
    }
}

void TransactionStory::tell(Asked asked, const TransactionAnswer& answer) {
    if (answer.wants_id) asked.fresh = ProducerId{ids_++};
    if (answer.wants_id || answer.again) {
        again_.push_back(std::move(asked));
        return;
    }
    if (answer.error != ErrorCode::none) {
        say(fmt::format("{}: {}", asked.who, name_of(answer.error)));
        return;
    }
    std::string text = asked.who + ": ok";
    if (!answer.missing.empty()) text += ", without" + in_words(answer.missing);
    if (answer.producer.id != kNoProducer) {
        text += ", " + in_words(answer.producer);
        producers_[asked.who] = answer.producer;
    }
    say(text);
}

}  // namespace ottla::coordinator
