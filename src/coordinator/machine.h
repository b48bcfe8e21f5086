// SPDX-License-Identifier: Apache-2.0
// Machine: what every coordinator is made of - a pure state machine whose durable state is one
// partition of an internal topic (`__consumer_offsets`, `__transaction_state`).
//
//   inputs    requests (methods of the machine itself), `expire` when a deadline has come, `written`
//             when one of its own writes is committed or failed; always with the time of both clocks
//   outputs   Effects: answers by ticket, and writes
//   replay    the same function at load and for what was just appended: state is what the log says
//
// A write is one of two kinds. Without an id its records are replayed as soon as they are in the
// log, and its answers wait until they are committed. With an id the machine keeps the new state to
// itself until it hears `written`: nobody has seen anything that a refusal would have to take back.
//
// Invariants: a machine never waits, never fails and never touches the log; decisions depend on its
// state, the input, its budget and the two clocks only.
// Records of types that it does not know are left alone: a
// tombstone is written only for what the machine itself understands. Its shell is replicated_machine.h.
// pure
#pragma once

#include <any>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "coordinator/state_budget.h"
#include "ottla/buffer.h"
#include "ottla/check.h"
#include "ottla/result.h"
#include "ottla/types.h"
#include "records/control.h"

namespace ottla::coordinator {

/// Monotonic time for timeouts, wall time for what is written down.
struct Moment {
    Instant now;
    WallTime wall;
};

/// Names a request until it is answered; unique in the process.
using Ticket = Id<struct TicketTag, uint64_t>;

/// Who asks, as far as a group remembers it.
struct Asker {
    std::string client_id;
    std::string host;  ///< "/192.0.2.1", as Kafka writes addresses down
    int16_t version = 0;
    /// Drawn by the shell: what a new member id ends with.
    Uuid fresh_id;
    std::string principal{};  ///< "User:alice"
};

struct Turn;

/// Without a value it is a tombstone.
struct StateRecord {
    Buffer key;
    std::optional<Buffer> value;
    bool operator==(const StateRecord&) const = default;
};

/// A response of any type; the method that took the ticket says which.
class Answer {
public:
    template <class Response>
    static Answer of(Response response) {
        Answer answer;
        answer.value_ = std::move(response);
        return answer;
    }
    /// Null when it is of another type.
    template <class Response>
    [[nodiscard]] const Response* as() const {
        return std::any_cast<Response>(&value_);
    }
    template <class Response>
    [[nodiscard]] Response take() {
        Response* response = std::any_cast<Response>(&value_);
        CHECK(response != nullptr, "an answer is of the type that its method says");
        return std::move(*response);
    }

private:
    Answer() = default;
    std::any value_;
};

struct Reply {
    Ticket ticket;
    Answer answer;
    /// It reports records up to here: it leaves once they are committed.
    Offset after{0};
};

/// What comes next in the turn of a write, before any other input: the log has the records and they are replayed
/// (unless the write has an id), or it refused them.
class FollowUp {
public:
    virtual ~FollowUp() = default;
    virtual void run(const Status& appended, Turn turn) = 0;
};

struct Write {
    std::vector<StateRecord> records;
    /// Released when the records are committed; failed with them.
    std::vector<Reply> replies;
    /// Not 0: the machine hears `written(id)` and nothing is replayed.
    uint64_t id = 0;
    /// One batch, or as many as it takes: then every prefix must make sense by itself.
    bool atomic = true;
    std::unique_ptr<FollowUp> next{};
    /// Part of this producer's open transaction: replayed as such.
    ProducerId transaction = kNoProducer;
    ProducerEpoch transaction_epoch = kNoProducerEpoch;
    /// Instead of records: a transaction ends here, and `end_transaction` hears of it.
    std::optional<TransactionMarker> marker;
};

struct Effects {
    std::vector<Write> writes;
    std::vector<Reply> replies;
    /// What an operator should be able to read afterwards, a sentence each.
    std::vector<std::string> notes;

    template <class Response>
    void reply(Ticket ticket, Response response, Offset after = Offset{0}) {
        replies.push_back({ticket, Answer::of(std::move(response)), after});
    }
};

/// Where a record stands, and whose transaction it belongs to, if any.
struct RecordPlace {
    Offset offset;
    ProducerId transaction = kNoProducer;
    /// When the record was written.
    WallTime timestamp{0};
};

/// One input's time and where its effects go.
struct Turn {
    Moment moment;
    Effects& effects;
};

/// Runs `action(const Status& appended, Turn turn)`.
template <class Action>
std::unique_ptr<FollowUp> follow_up(Action action) {
    class Runs final : public FollowUp {
    public:
        explicit Runs(Action what) : what_(std::move(what)) {}
        void run(const Status& appended, Turn turn) override { what_(appended, turn); }

    private:
        Action what_;
    };
    return std::unique_ptr<FollowUp>(new Runs(std::move(action)));
}

class Machine {
public:
    virtual ~Machine() = default;

    /// `corrupt` when the record cannot be what Kafka or we have written. What is kept of `record`
    /// is copied: it is a slice of a large piece of the log.
    virtual Status replay(const RecordPlace& place, const StateRecord& record) = 0;
    /// The marker of a transaction stands here: its records count now, or never.
    virtual void end_transaction(const RecordPlace& marker, bool committed) = 0;
    /// Everything is replayed and committed; requests may come.
    virtual void loaded(Turn turn) = 0;
    /// The write with this id is committed, or will not be as far as we know.
    virtual void written(uint64_t id, const Status& outcome, Turn turn) = 0;
    /// kNever when nothing is due.
    [[nodiscard]] virtual Instant next_deadline() const = 0;
    virtual void expire(Turn turn) = 0;

    /// Of its state, if it asks `admits`.
    [[nodiscard]] virtual size_t memory_bytes() const { return 0; }
    void set_budget(StateBudget& budget) { budget_ = &budget; }

protected:
    /// Whether the state may grow. If not, the response is coordinator_not_available, which clients retry.
    [[nodiscard]] bool admits(size_t bytes, StateBudget::Growth growth, Instant now) const {
        return budget_ == nullptr || bytes == 0 || budget_->admit(bytes, growth, now);
    }
    void note_load() const {
        if (budget_ != nullptr) budget_->note_load();
    }

private:
    StateBudget* budget_ = nullptr;
};

}  // namespace ottla::coordinator
