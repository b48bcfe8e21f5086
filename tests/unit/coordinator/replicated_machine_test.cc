// SPDX-License-Identifier: Apache-2.0
#include "coordinator/replicated_machine.h"

#include <gtest/gtest.h>

#include "coordinator/state_records.h"
#include "records/control.h"
#include "tests/unit/base/manual_runtime.h"
#include "tests/unit/coordinator/memory_log.h"

namespace ottla::coordinator {
namespace {

using namespace std::chrono_literals;

class Silence final : public Logger {
public:
    void write(LogLevel, std::string_view) override {}
};

/// Remembers words by name; the smallest machine that has all kinds of effects.
class Words final : public Machine {
public:
    void set(Ticket ticket, const std::string& name, const std::string& word, Turn turn) {
        Write write{.records = {{Buffer::copy_of(name), Buffer::copy_of(word)}}};
        write.replies.push_back({ticket, Answer::of(std::string("set"))});
        turn.effects.writes.push_back(std::move(write));
    }
    /// Shown only once it is committed.
    void set_later(Ticket ticket, const std::string& name, const std::string& word, Turn turn) {
        later_ = {ticket, name, word};
        turn.effects.writes.push_back(
            {.records = {{Buffer::copy_of(name), Buffer::copy_of(word)}}, .id = 1});
    }
    void get(Ticket ticket, const std::string& name, Turn turn) const {
        const auto found = words.find(name);
        turn.effects.reply(ticket, found == words.end() ? "?" : found->second, changed_);
    }

    Status replay(const RecordPlace& place, const StateRecord& record) override {
        if (record.value->text() == "poison") return fail(ErrorCode::malformed, "poison");
        auto& into = place.transaction == kNoProducer ? words : open;
        into[std::string(record.key.text())] = record.value->text();
        changed_ = place.offset + 1;
        return {};
    }
    void end_transaction(const RecordPlace&, bool committed) override {
        if (committed) words.insert(open.begin(), open.end());
        open.clear();
    }
    void loaded(Turn turn) override { due = turn.moment.now + 10s; }
    void written(uint64_t, const Status& outcome, Turn turn) override {
        const auto [ticket, name, word] = later_;
        if (outcome) words[name] = word;
        turn.effects.reply(ticket, std::string(outcome ? "set later" : "kept"));
    }
    [[nodiscard]] Instant next_deadline() const override { return due; }
    void expire(Turn turn) override {
        due = kNever;
        turn.effects.writes.push_back(
            {.records = {{Buffer::copy_of("time"), Buffer::copy_of("up")}}});
    }

    std::map<std::string, std::string> words;
    std::map<std::string, std::string> open;
    Instant due = kNever;

private:
    struct Later {
        Ticket ticket;
        std::string name;
        std::string word;
    };
    Later later_;
    Offset changed_{0};
};

class ReplicatedMachineTest : public testing::Test {
protected:
    void start() {
        state.emplace(runtime, words, log, codecs, silence,
                      MachineTerms{"__words-0", log.epoch, 5s});
        state->start();
        runtime.run();
    }
    ~ReplicatedMachineTest() override {
        if (!state) return;
        state->resign();
        log.lose_leadership();
        log.make_room();
        runtime.run();
    }

    static Task<> ask_into(ReplicatedMachine& state, Ticket ticket, auto decide, std::string& out) {
        auto asking = state.ask<std::string>(ticket, decide);
        const Result<std::string> answer = co_await std::move(asking);
        out = answer ? *answer : std::string(name_of(answer.error().code));
    }
    void ask(std::string& out, auto decide) {
        runtime.spawn(ask_into(*state, Ticket{++tickets}, decide, out));
        runtime.run();
    }
    void set(std::string& out, const std::string& name, const std::string& word) {
        ask(out, [this, name, word](Ticket t, Turn turn) { words.set(t, name, word, turn); });
    }
    void get(std::string& out, const std::string& name) {
        ask(out, [this, name](Ticket t, Turn turn) { words.get(t, name, turn); });
    }
    void write_before(const std::string& name, const std::string& word, Write write = {}) {
        const std::vector<StateRecord> records{{Buffer::copy_of(name), Buffer::copy_of(word)}};
        ASSERT_TRUE(log.append(log.epoch, *build_batch(records, write, WallTime{1}, codecs)));
    }

    test::ManualRuntime runtime;
    Codecs codecs;
    Silence silence;
    MemoryLog log{runtime};
    Words words;
    std::optional<ReplicatedMachine> state;
    uint64_t tickets = 0;
};

TEST_F(ReplicatedMachineTest, LoadsItsLogAndAnswersWhatWasThere) {
    write_before("a", "old");
    write_before("a", "new");
    start();
    std::string answer;
    get(answer, "a");
    EXPECT_EQ(answer, "new");
}

TEST_F(ReplicatedMachineTest, ServesOnlyOnceTheWholeLogIsCommitted) {
    log.commits_at_once = false;
    write_before("a", "1");
    start();
    std::string early;
    get(early, "a");
    EXPECT_EQ(early, "COORDINATOR_LOAD_IN_PROGRESS");
    log.commit();
    runtime.run();
    std::string answer;
    get(answer, "a");
    EXPECT_EQ(answer, "1");
}

TEST_F(ReplicatedMachineTest, AnAnswerWaitsUntilItsRecordsAreCommitted) {
    start();
    log.commits_at_once = false;
    std::string written;
    std::string read;
    set(written, "a", "1");
    get(read, "a");
    EXPECT_EQ(written + read, "");
    log.commit();
    runtime.run();
    EXPECT_EQ(written, "set");
    EXPECT_EQ(read, "1");
}

TEST_F(ReplicatedMachineTest, WhatTheLogRefusesWasNeverThere) {
    start();
    log.append_error = Error{ErrorCode::not_enough_replicas, "alone"};
    std::string answer;
    set(answer, "a", "1");
    EXPECT_EQ(answer, "NOT_ENOUGH_REPLICAS");
    EXPECT_TRUE(words.words.empty());
}

TEST_F(ReplicatedMachineTest, AWriteThatIsNotCommittedInTimeIsToldSo) {
    start();
    log.commits_at_once = false;
    std::string answer;
    set(answer, "a", "1");
    runtime.advance(4s);
    EXPECT_EQ(answer, "");
    runtime.advance(2s);
    EXPECT_EQ(answer, "REQUEST_TIMED_OUT");
    // It is in the log: it may count one day, and nobody is told before.
    std::string read;
    get(read, "a");
    EXPECT_EQ(read, "");
    log.commit();
    runtime.run();
    EXPECT_EQ(read, "1");
}

TEST_F(ReplicatedMachineTest, AMachineHearsWhatBecameOfItsWrites) {
    start();
    log.commits_at_once = false;
    std::string first;
    const auto later = [this](Ticket t, Turn turn) { words.set_later(t, "a", "1", turn); };
    ask(first, later);
    EXPECT_TRUE(words.words.empty());
    log.commit();
    runtime.run();
    EXPECT_EQ(first, "set later");
    log.append_error = Error{ErrorCode::kafka_storage_error, "gone"};
    std::string second;
    ask(second, later);
    EXPECT_EQ(second, "kept");
}

TEST_F(ReplicatedMachineTest, LosingTheLeadershipAnswersEverybody) {
    start();
    log.commits_at_once = false;
    std::string waits;
    set(waits, "a", "1");
    state->resign();
    log.lose_leadership();
    runtime.run();
    EXPECT_EQ(waits, "NOT_COORDINATOR");
    std::string late;
    set(late, "a", "2");
    EXPECT_EQ(late, "NOT_COORDINATOR");
    EXPECT_EQ(log.batches.size(), 1U);
}

TEST_F(ReplicatedMachineTest, NothingIsWrittenInAnEpochItWasNotLoadedIn) {
    start();
    log.epoch = LeaderEpoch{6};
    std::string answer;
    set(answer, "a", "1");
    EXPECT_EQ(answer, "FENCED_LEADER_EPOCH");
    EXPECT_TRUE(log.batches.empty());
}

TEST_F(ReplicatedMachineTest, InputsWaitInTheirOrderWhileTheJournalHasNoRoom) {
    start();
    log.is_full = true;
    std::string first;
    std::string second;
    std::string read;
    set(first, "a", "1");
    set(second, "a", "2");
    get(read, "a");
    EXPECT_EQ(first + second + read, "");
    log.make_room();
    runtime.run();
    EXPECT_EQ(read, "2");
    EXPECT_EQ(log.batches.size(), 2U);
}

TEST_F(ReplicatedMachineTest, DeadlinesComeByThemselves) {
    start();
    runtime.advance(9s);
    EXPECT_TRUE(words.words.empty());
    runtime.advance(2s);
    EXPECT_EQ(words.words["time"], "up");
    // An earlier deadline than the one that is slept for.
    words.due = runtime.now() + 100s;
    std::string answer;
    ask(answer, [this](Ticket t, Turn turn) {
        words.due = turn.moment.now + 1s;
        words.get(t, "time", turn);
    });
    words.words.clear();
    runtime.advance(2s);
    EXPECT_EQ(words.words["time"], "up");
}

TEST_F(ReplicatedMachineTest, RecordsOfATransactionCountWithItsMarker) {
    Write open{.transaction = ProducerId{7}, .transaction_epoch = ProducerEpoch{0}};
    write_before("a", "1", std::move(open));
    const MarkerOptions options{ProducerId{7}, ProducerEpoch{0}, WallTime{1}};
    ASSERT_TRUE(log.append(log.epoch, build_end_transaction_batch(options, {.committed = true})));
    start();
    EXPECT_EQ(words.words["a"], "1");
}

TEST_F(ReplicatedMachineTest, ALogThatCannotBeReadIsTriedAgainOneThatIsWrongIsNot) {
    write_before("a", "1");
    log.read_error = Error{ErrorCode::kafka_storage_error, "a slow disk"};
    start();
    std::string answer;
    get(answer, "a");
    EXPECT_EQ(answer, "COORDINATOR_LOAD_IN_PROGRESS");
    runtime.advance(2s);
    get(answer, "a");
    EXPECT_EQ(answer, "1");
    state->resign();
    runtime.run();
    write_before("a", "poison");
    start();
    get(answer, "a");
    EXPECT_EQ(answer, "NOT_COORDINATOR");
}

TEST_F(ReplicatedMachineTest, ALogThatIsRemovedDuringItsLoadIsNotServed) {
    write_before("a", "1");
    log.read_error = Error{ErrorCode::kafka_storage_error, "a slow disk"};
    start();
    log.is_removed = true;
    runtime.advance(2s);
    std::string answer;
    get(answer, "a");
    EXPECT_EQ(answer, "COORDINATOR_LOAD_IN_PROGRESS");
}

TEST_F(ReplicatedMachineTest, WhoLeavesIsForgottenAndNobodyElse) {
    start();
    log.commits_at_once = false;
    std::string left;
    std::string stays;
    set(left, "a", "1");
    set(stays, "b", "2");
    state->forget(Ticket{1});
    runtime.run();
    EXPECT_EQ(left, "CANCELLED");
    log.commit();
    runtime.run();
    EXPECT_EQ(stays, "set");
    EXPECT_EQ(words.words["a"], "1");
}

TEST(StateRecords, LongWritesAreCutWhereABatchIsFull) {
    const std::vector<StateRecord> records(10, {Buffer::copy_of("key"), Buffer::copy_of("value")});
    EXPECT_EQ(batch_end(records, 0, 1'000'000), 10U);
    EXPECT_EQ(batch_end(records, 0, 1), 1U);
    const size_t some = batch_end(records, 0, 200);
    EXPECT_GT(some, 1U);
    EXPECT_LT(some, 10U);
}

}  // namespace
}  // namespace ottla::coordinator
