// SPDX-License-Identifier: Apache-2.0
// Runs the stories of tests/unit/scenarios/raft: one core, and others who talk to it. Each paragraph is a command, a line of
// dashes and what the core says. Commands:
//
//   start [epoch=N] [leader=N] [end=N] [last-epoch=N] [snapshot=N] [kraft=N] [voters-in-log]
//         [voters=1,2,...] [self=N] [directory=N] [observer]
//   tick [at=MS]                time passes
//   propose N                   a batch of N records for the current end and epoch
//   propose N at=O epoch=E      ... built for another place
//   persisted O                 everything up to offset O is on the disk
//   resign                      leads no more
//   vote N epoch=E log=E:O [pre]    node N asks for a vote, or whether it would get one; its log ends there
//   granted N | refused N | gone N    what became of this node's last question to N
//   fetch N epoch=E log=E:O     node N reads from there
//   follow N epoch=E            node N leads epoch E
//   over N epoch=E next=1,...   node N leads epoch E no more
//   replicate N [epoch=E] [at=O] [committed=O]    a batch of N records from that leader
//   replicate voters=1,2,...    ... that names voters
//   truncate O                  the leader has something else from offset O on
//   state, voters               what the core knows
//
// Every command ends with take_output(), printed in the order in which a driver performs it.
#include <gtest/gtest.h>

#include <array>
#include <optional>

#include <fmt/format.h>

#include "raft/raft.h"
#include "records/control.h"
#include "tests/unit/raft/story.h"

namespace ottla::raft {
namespace {

using test::Command;

const char* name_of(ControlType type) {
    switch (type) {
        case ControlType::leader_change: return "LeaderChange";
        case ControlType::kraft_version: return "KRaftVersion";
        case ControlType::kraft_voters: return "KRaftVoters";
        default: return "?";
    }
}

std::string describe(const Buffer& batch) {
    const BatchView view{batch.span()};
    EXPECT_TRUE(crc_matches(view));
    std::string what = fmt::format("append [{}, {}) epoch {}", view.base_offset().value(),
                                   view.offset_end().value(), view.leader_epoch().value());
    if (!view.is_control()) return what + "\n";
    RecordIterator records(view, view.payload());
    for (Record record; records.next(record);) {
        what += fmt::format(" {}", name_of(parse_control(record)->type));
    }
    return what + "\n";
}

std::string describe(const Leadership& now) {
    if (now.leader == kNoBroker) return fmt::format("nobody leads epoch {}\n", now.epoch.value());
    if (now.own_end == kNoOffset) {
        return fmt::format("node {} leads epoch {}\n", now.leader.value(), now.epoch.value());
    }
    return fmt::format("leads epoch {}, for certain once {} is committed\n", now.epoch.value(),
                       now.own_end.value());
}

std::string describe(const Outgoing& asked) {
    const int32_t to = asked.to.value();
    if (const auto* const vote = std::get_if<VoteRequest>(&asked.request)) {
        return fmt::format("ask node {} {} in epoch {}\n", to,
                           vote->pre_vote ? "if it would vote for this one," : "for its vote",
                           vote->epoch.value());
    }
    if (const auto* const fetch = std::get_if<FetchRequest>(&asked.request)) {
        return fmt::format("fetch from node {} at {}\n", to, fetch->log.end.value());
    }
    if (std::holds_alternative<BeginEpochRequest>(asked.request)) {
        return fmt::format("tell node {} who leads\n", to);
    }
    if (std::holds_alternative<EndEpochRequest>(asked.request)) {
        return fmt::format("tell node {} that it is over\n", to);
    }
    if (std::holds_alternative<VoterRequest>(asked.request)) {
        return fmt::format("tell node {} about itself\n", to);
    }
    return fmt::format("fetch a snapshot from node {}\n", to);
}

class Story {
public:
    std::string run(const Command& command) {
        if (command.name == "start") return start(command);
        if (!raft_) return "not started\n";
        std::string said;
        if (command.name == "tick") {
            now_ = Instant{std::chrono::milliseconds(command.number("at", 0))};
            raft_->tick(now_, WallTime{1000});
        } else if (command.name == "propose") {
            said = propose(command);
        } else if (command.name == "persisted") {
            raft_->persisted(Offset{command.id()});
        } else if (command.name == "resign") {
            raft_->resign(now_);
        } else if (command.name == "state") {
            return state();
        } else if (command.name == "voters") {
            return voters();
        } else {
            said = hear(command);
        }
        return said + output();
    }

private:
    /// What others ask and answer.
    std::string hear(const Command& command) {
        const LeaderEpoch epoch{command.number("epoch", 0)};
        if (command.name == "vote") {
            VoteRequest vote;
            vote.epoch = epoch;
            vote.candidate = {BrokerId{command.id()}, Uuid{{1}}};
            vote.log = log_end_of(command);
            vote.pre_vote = command.has("pre");
            const VoteAnswer answer = raft_->vote(now_, vote);
            return answer.error == ErrorCode::none && answer.granted ? "granted\n"
                                                                     : refusal(answer);
        }
        if (command.name == "fetch") return fetch(command);
        if (command.name == "follow") {
            return refusal(raft_->begin_epoch(now_, {leader_of(command), {}}));
        }
        if (command.name == "over") {
            EndEpochRequest over{leader_of(command), {}};
            for (const int32_t id : test::numbers_of(command.options.at("next"))) {
                over.successors.push_back({BrokerId{id}, {}});
            }
            return refusal(raft_->end_epoch(now_, over));
        }
        if (command.name == "replicate") return replicate(command);
        if (command.name == "truncate") {
            FetchAnswer answer;
            answer.diverging = LogEnd{LeaderEpoch{0}, Offset{command.id()}};
            return answer_fetch(answer);
        }
        const Outgoing asked = asked_.at(command.id());
        if (command.name == "gone") {
            return refusal(raft_->answered(now_, asked, fail(ErrorCode::connection_refused)));
        }
        const bool granted = command.name == "granted";
        if (!granted && command.name != "refused") return "no such command\n";
        return refusal(raft_->answered(now_, asked, VoteAnswer{{}, granted}));
    }

    static LogEnd log_end_of(const Command& command) {
        const std::string& text = command.options.at("log");
        return {LeaderEpoch{std::stoi(text)}, Offset{std::stoi(text.substr(text.find(':') + 1))}};
    }
    static KnownLeader leader_of(const Command& command) {
        return {BrokerId{command.id()},
                LeaderEpoch{command.number("epoch", 0)},
                {{"CONTROLLER", "localhost", 9093}}};
    }

    std::string fetch(const Command& command) {
        FetchRequest request;
        request.epoch = LeaderEpoch{command.number("epoch", raft_->epoch().value())};
        request.replica = {BrokerId{command.id()}, Uuid{{1}}};
        request.log = log_end_of(command);
        const FetchAnswer answer = raft_->fetch(now_, request);
        if (answer.error != ErrorCode::none) return refusal(answer);
        if (answer.snapshot)
            return fmt::format("take the snapshot at {}\n", answer.snapshot->end.value());
        if (answer.diverging) {
            return fmt::format("the logs part in epoch {}, which ends at {}\n",
                               answer.diverging->epoch.value(), answer.diverging->end.value());
        }
        return fmt::format("read on, committed is {}\n", answer.high_watermark.value());
    }

    /// As the answer to a fetch from the end of the log.
    std::string answer_fetch(const FetchAnswer& answer) {
        FetchRequest request;
        request.epoch = raft_->epoch();
        request.log = {raft_->last_epoch(), raft_->log_end()};
        const Outgoing asked{raft_->leader(), {}, 0, request};
        return refusal(raft_->answered(now_, asked, answer));
    }

    std::string start(const Command& command) {
        RaftStart from;
        const auto directory = static_cast<uint8_t>(command.number("directory", 1));
        from.self = {BrokerId{command.number("self", 1)}, Uuid{{directory}}};
        from.may_vote = !command.has("observer");
        // In the checkpoint that the cluster was founded with, or in the log's first record.
        Snapshot known;
        known.kraft_version = static_cast<int16_t>(command.number("kraft", 1));
        known.voters = voters_of(command);
        const Offset behind{command.has("voters-in-log") ? 1 : 0};
        from.quorum.read_snapshot({behind, LeaderEpoch{0}}, known);
        from.static_voters = voters_of(command);
        from.snapshot.end = Offset{command.number("snapshot", 0)};
        from.state.epoch = LeaderEpoch{command.number("epoch", 0)};
        from.state.leader = BrokerId{command.number("leader", -1)};
        from.log_end = Offset{command.number("end", 0)};
        if (command.options.contains("last-epoch")) {
            from.epochs.assign(LeaderEpoch{command.number("last-epoch", 0)}, from.snapshot.end);
        }
        auto raft = Raft::create(from);
        if (!raft) return "refused: " + raft.error().detail + "\n";
        raft_.emplace(*std::move(raft));
        return output();
    }

    static VoterSet voters_of(const Command& command) {
        VoterSet set;
        const auto voters = command.options.find("voters");
        const std::string ids = voters == command.options.end() ? "1" : voters->second;
        for (const int32_t id : test::numbers_of(ids)) {
            Voter voter;
            voter.key = {BrokerId{id}, Uuid{{1}}};
            voter.endpoints = {{"CONTROLLER", "localhost", 9093}};
            set.voters.push_back(voter);
        }
        return set;
    }

    static std::string refusal(const Status& status) {
        return status ? "" : "refused: " + status.error().detail + "\n";
    }
    static std::string refusal(const Answer& answer) {
        if (answer.error == ErrorCode::none) return "";
        return fmt::format("refused: {}\n", name_of(answer.error));
    }
    static std::string refusal(const VoteAnswer& answer) {
        const std::string why = refusal(static_cast<const Answer&>(answer));
        return why.empty() ? "not granted\n" : why;
    }

    /// For the end of the log and the current epoch, unless the command says otherwise.
    Buffer batch_of(const Command& command) const {
        const Offset base{command.number("at", static_cast<int>(raft_->log_end().value()))};
        const LeaderEpoch epoch{command.number("epoch", raft_->epoch().value())};
        if (command.options.contains("voters")) {
            const Buffer value = encode_voters(voters_of(command));
            const ControlRecord record{ControlType::kraft_voters, value.span()};
            return build_control_batch({WallTime{1000}, base, epoch}, {&record, 1});
        }
        Codecs codecs;
        BatchOptions options;
        options.base_offset = base;
        options.leader_epoch = epoch;
        BatchBuilder builder(codecs, options);
        for (int i = 0; i < std::stoi(command.words.at(0)); ++i) {
            builder.append(WallTime{1000}, std::nullopt, as_bytes("record"));
        }
        return *builder.finish();
    }

    std::string propose(const Command& command) {
        const auto end = raft_->propose(Instant{}, batch_of(command));
        if (!end) return "refused: " + end.error().detail + "\n";
        return fmt::format("answer when {} is committed\n", end->value());
    }

    std::string replicate(const Command& command) {
        FetchAnswer answer;
        answer.batches = {batch_of(command)};
        answer.high_watermark = Offset{command.number("committed", -1)};
        return answer_fetch(answer);
    }

    std::string output() {
        const RaftOutput output = raft_->take_output();
        std::string said;
        if (output.quorum_state) {
            said += fmt::format("write {}\n", to_json(*output.quorum_state, 1, {}));
        }
        for (const Outgoing& asked : output.send) {
            said += describe(asked);
            asked_.insert_or_assign(asked.to.value(), asked);
        }
        if (output.leadership) said += describe(*output.leadership);
        if (output.truncate_to)
            said += fmt::format("cut the log to {}\n", output.truncate_to->value());
        if (output.high_watermark) {
            said += fmt::format("apply up to {}\n", output.high_watermark->value());
        }
        for (const Buffer& batch : output.append) said += describe(batch);
        return said.empty() ? "nothing\n" : said;
    }

    std::string state() const {
        static constexpr std::array kRoles = {"unattached", "prospective", "candidate",
                                              "leader",     "resigned",    "follower"};
        return fmt::format("{} of epoch {}, log end {}, durable {}, committed {}\n",
                           kRoles.at(static_cast<size_t>(raft_->role())), raft_->epoch().value(),
                           raft_->log_end().value(), raft_->durable_end().value(),
                           raft_->high_watermark().value());
    }

    std::string voters() const {
        std::string said;
        for (const Voter& voter : raft_->voters().voters) {
            said += fmt::format("node {}\n", voter.key.id.value());
        }
        return said;
    }

    std::optional<Raft> raft_;
    Instant now_;
    /// The last request to each node.
    std::map<int32_t, Outgoing> asked_;
};

const std::string kStories = OTTLA_SCENARIOS;

class RaftScenario : public testing::TestWithParam<std::string> {};

TEST_P(RaftScenario, TellsTheSameStory) {
    Story story;
    test::tell(kStories + "/" + GetParam(), story);
}

TEST(Raft, AWriteThatWasOnItsWayWhenTheLogWasCutCountsUpToTheCut) {
    RaftStart start;
    start.self = {BrokerId{1}, Uuid{{1}}};
    Voter self;
    self.key = start.self;
    start.static_voters.voters = {self};
    auto raft = Raft::create(std::move(start));
    ASSERT_TRUE(raft);
    raft->tick(Instant{}, WallTime{1});
    EXPECT_EQ(raft->take_output().append.size(), 1U);  // The driver writes it.
    const KnownLeader leader{BrokerId{2}, LeaderEpoch{2}, {{"CONTROLLER", "localhost", 9093}}};
    EXPECT_EQ(raft->begin_epoch(Instant{}, {leader, {}}).error, ErrorCode::none);
    Outgoing asked;
    asked.request = FetchRequest{.epoch = LeaderEpoch{2}, .log = {LeaderEpoch{1}, Offset{1}}};
    FetchAnswer answer;
    answer.diverging = LogEnd{LeaderEpoch{0}, Offset{0}};
    ASSERT_TRUE(raft->answered(Instant{}, asked, answer));
    raft->persisted(Offset{1});
    EXPECT_EQ(raft->durable_end(), Offset{0});
    const RaftOutput output = raft->take_output();
    EXPECT_EQ(output.truncate_to, Offset{0});
    EXPECT_FALSE(output.high_watermark);
}

INSTANTIATE_TEST_SUITE_P(Stories,
                         RaftScenario,
                         testing::ValuesIn(test::stories_in(kStories)),
                         test::story_name);

}  // namespace
}  // namespace ottla::raft
