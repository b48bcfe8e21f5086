// SPDX-License-Identifier: Apache-2.0
// A story about transactions: commands in words, and what the machine did in words. It stands in for
// shell, log and partitions: records are kept and replayed as replicated_machine.h does, questions are
// put again as features/transactions/transaction_calls.h does, markers are written when the story says so.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "features/transactions/state/transactions.h"
#include "tests/unit/features/groups/group_story.h"

namespace ottla::coordinator {

class TransactionStory {
public:
    TransactionStory();
    std::string run(const StoryCommand& command);

private:
    /// The last one: a fresh producer id, once it was asked for.
    using Question = std::function<void(Ticket, Turn, ProducerId)>;
    struct Asked {
        std::string who;
        Question question;
        ProducerId fresh = kNoProducer;
    };
    struct Entry {
        RecordPlace place;
        StateRecord record;
    };

    void set(const StoryCommand& command);
    void restart();
    void pass(int64_t milliseconds);
    void init(const StoryCommand& command);
    void become(const StoryCommand& command);
    void add(const StoryCommand& command);
    void end(const StoryCommand& command);
    void markers_written();
    bool ask_admin(const StoryCommand& command);

    void ask(Asked asked);
    void look_for_endings();
    void perform(Effects effects);
    void keep(Write write);
    void tell(const Reply& reply);
    void tell(Asked asked, const TransactionAnswer& answer);
    void fail_write(const Write& write, ErrorCode why);
    void say(const std::string& line) { said_ += line + "\n"; }
    [[nodiscard]] Instant connected(const StoryCommand& command) const;

    TransactionSettings settings_;
    Duration patience_{};
    std::optional<Transactions> transactions_;
    Moment moment_;
    std::vector<Entry> log_;
    std::vector<Write> held_;
    bool holds_ = false;
    bool rejects_next_write_ = false;
    std::map<std::string, ProducerIdentity> producers_;
    std::map<Ticket, Asked> asked_;
    std::vector<Asked> again_;
    Ticket finisher_;
    std::vector<uint64_t> endings_;
    uint64_t seen_ = 0;
    uint64_t tickets_ = 0;
    int64_t ids_ = 100;
    std::string said_;
};

}  // namespace ottla::coordinator
