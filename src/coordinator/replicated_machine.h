// SPDX-License-Identifier: Apache-2.0
// ReplicatedMachine: the one mechanism under every coordinator. It keeps a pure Machine equal to one
// partition of an internal topic for as long as this broker leads it, in one leader epoch:
//
//   load     replay the log in pieces to its end, all of it committed; until then requests are told
//            coordinator_load_in_progress. If the log is at fault, they are told not_coordinator as in Kafka, and
//            `load_failure` tells that from a move
//   serve    one input at a time: the machine decides, what it wrote is appended, then replayed;
//            answers leave when what they say is committed
//   resign   leadership is gone: everybody who waits is told not_coordinator, the state is dropped
//
// Invariants:
//  - every append names the leader epoch that the state was loaded in, so nothing that was decided on
//    old state reaches the log;
//  - the state is the replay of the log to its end: what the log refused was never applied, and what
//    it took is undone only by losing the leadership, with all state. So nothing is rolled back;
//  - an answer is given once, and never reports records that another leader might not have.
//
// A write that is not committed in time is answered with request_timed_out; it may still be, later.
// Belongs to the shard of the partition. The machine and the log outlive it.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "coordinator/machine.h"
#include "coordinator/pacer.h"
#include "coordinator/state_log.h"
#include "ottla/log.h"
#include "ottla/runtime.h"
#include "ottla/sync.h"
#include "ottla/test_faults.h"
#include "records/codec.h"

namespace ottla::coordinator {

struct MachineTerms {
    /// For the log: "__consumer_offsets-7".
    std::string name;
    LeaderEpoch epoch;
    /// offsets.commit.timeout.ms
    Duration commit_timeout = std::chrono::seconds(5);
    TestFaults faults;
    Codec codec = Codec::none;
    /// Shared with the other machines of the shard. May be null.
    Pacer* pacer = nullptr;
    /// These offsets are in ottla.coordinator.skip.records.
    std::set<Offset> skippable{};
};

struct LoadFailure {
    /// The load has got no further than this offset.
    Offset offset;
    std::string reason;
    /// If it is false, the log could not be read at all, and skipping a record does not help.
    bool is_malformed_record = false;
};

class ReplicatedMachine final : public OpOwner {
public:
    ReplicatedMachine(Runtime& runtime,
                      Machine& machine,
                      StateLog& log,
                      Codecs& codecs,
                      Logger& logger,
                      MachineTerms terms);
    ReplicatedMachine(const ReplicatedMachine&) = delete;
    ReplicatedMachine& operator=(const ReplicatedMachine&) = delete;

    /// Loads and serves in the background until resign().
    void start();
    /// At once; what is under way on the log ends when the log lets it.
    void resign();
    /// After resign, and once the partition fails who waits for it: nothing runs here any more.
    Task<> close() { return gate_.close(); }

    [[nodiscard]] const MachineTerms& terms() const { return terms_; }
    [[nodiscard]] bool is_serving() const { return phase_ == Phase::serving; }
    /// The result has a value if the load has ended with a fault of the log, or has retried one read for a long time.
    [[nodiscard]] std::optional<LoadFailure> load_failure() const;

    /// Calls `decide(ticket, turn)` on the machine and waits for the answer to `ticket`. Errors:
    /// coordinator_load_in_progress, not_coordinator, or why a write failed.
    template <class Response, class Decide>
    Task<Result<Response>> ask(Ticket ticket, Decide decide) {
        struct Call final : Input {
            explicit Call(Decide& how) : how(how) {}
            void run(Ticket asked, Turn turn) override { how(asked, turn); }
            Decide& how;
        };
        Call call(decide);
        auto asking = serve(ticket, call);
        Result<Answer> answer = co_await std::move(asking);
        if (!answer) co_return std::unexpected(std::move(answer).error());
        if constexpr (std::is_same_v<Response, Answer>) {
            co_return answer;
        } else {
            co_return answer->template take<Response>();
        }
    }
    /// An input that nobody waits for.
    template <class Decide>
    Task<> tell(Decide decide) {
        struct Call final : Input {
            explicit Call(Decide& how) : how(how) {}
            void run(Ticket, Turn turn) override { how(turn); }
            Decide& how;
        };
        Call call(decide);
        co_await take_input(Ticket{}, call);
    }
    /// The client is gone: its request ends with `cancelled`, the machine goes on as it was.
    void forget(Ticket ticket);

    void cancel(Op& op) noexcept override;

private:
    enum class Phase : uint8_t { loading, serving, failed, resigned };

    class Input {
    public:
        virtual void run(Ticket ticket, Turn turn) = 0;

    protected:
        ~Input() = default;
    };
    /// In the frame of who asks.
    class AnswerOp final : public Awaitable<AnswerOp> {
    public:
        explicit AnswerOp(ReplicatedMachine& home) : home_(home) {}
        void start();
        Result<Answer> result() { return *std::move(outcome); }
        std::optional<Result<Answer>> outcome;
        Ticket ticket;

    private:
        ReplicatedMachine& home_;
    };
    /// In the log, not committed yet.
    struct Pending {
        Offset end;
        Instant deadline;
        uint64_t write = 0;
        std::vector<Reply> replies;
    };

    Task<Result<Answer>> serve(Ticket ticket, Input& input);
    /// One at a time, in the order of arrival. False: nobody serves.
    Task<bool> take_input(Ticket ticket, Input& input);
    [[nodiscard]] Status check_serving() const;
    [[nodiscard]] Moment moment() const { return {runtime_.now(), runtime_.wall_time()}; }

    [[nodiscard]] bool must_pause() const {
        return terms_.pacer != nullptr && phase_ == Phase::serving &&
               runtime_.now() < terms_.pacer->resume_at();
    }
    Task<> pause();
    void charge_since(Instant began);

    Task<> run();
    Task<Status> load();
    Task<Result<Offset>> load_piece(Offset from);
    Task<> commit_loop();
    Task<> deadline_loop();
    /// The caller holds the turn.
    Task<> perform(Effects effects);
    Task<> append(Write write, Effects& more);
    /// Behind the last record.
    Task<Result<Offset>> append_records(const Write& write);
    Task<Result<Offset>> append_batch(const Write& write, size_t first, size_t last);
    Task<Result<Offset>> append_marker(const TransactionMarker& marker);
    Task<> complete(std::vector<Pending> done, Status outcome);
    void answer(Ticket ticket, Result<Answer> outcome);
    void release(Reply reply);
    void log(LogLevel level, std::string_view what);

    Runtime& runtime_;
    Machine& machine_;
    StateLog& log_;
    Codecs& codecs_;
    Logger& logger_;
    MachineTerms terms_;
    Phase phase_ = Phase::loading;
    /// It is the latest error of the load, unless a read has succeeded since.
    std::optional<LoadFailure> load_error_;
    Instant failing_since_;
    std::map<Ticket, AnswerOp*> waiting_;
    std::deque<Pending> pending_;
    Instant armed_ = kNever;
    Budget turn_;
    Event appended_;
    Event rearm_;
    Event resigned_;
    Gate gate_;
};

}  // namespace ottla::coordinator
