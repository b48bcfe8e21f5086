// SPDX-License-Identifier: Apache-2.0
// AppendQueue: the appends of one shard that cannot take their place in the log at once. They wait in lines, and
// the lines do not wait for each other.
//
//   line                       its appends wait for
//   a client and a partition   admission to the journal, its memory, the opening of the log or a schema
//   a producer id              the coordinator of a transaction that they begin on a partition (transaction_entry.h)
//
// Invariants: the places of a line are served in the order in which they joined, so a partition gets the batches of a
// connection or an idempotent producer in the order of sending. A line exists for as long as it has a place.
#pragma once

#include <list>
#include <map>
#include <utility>
#include <variant>

#include "ottla/sync.h"
#include "shard/placement.h"
#include "storage/disk/journal_admission.h"
#include "storage/log/log.h"

namespace ottla::broker {

class AppendQueue {
public:
    using ClientPartition = std::pair<ClientKey, PartitionKey>;
    using Key = std::variant<ClientPartition, ProducerId>;

private:
    struct Line {
        std::list<Event> places;
        /// An account waits in one admission queue, so the line stays with it even if the log moves.
        FairAccount account;
        storage::JournalAdmission* admission = nullptr;
        const storage::Log* log = nullptr;  ///< only as a key
    };
    using Lines = std::map<Key, Line>;

public:
    explicit AppendQueue(Runtime& runtime) : runtime_(runtime) {}

    /// While it lives, no later place of its line is served.
    class Place {
    public:
        Place(Place&& other) noexcept
            : lines_(std::exchange(other.lines_, nullptr)),
              line_(other.line_),
              own_(other.own_),
              needs_admission_(other.needs_admission_) {}
        Place& operator=(Place&&) = delete;
        ~Place() {
            if (lines_ == nullptr) return;
            std::list<Event>& places = line_->second.places;
            places.erase(own_);
            if (places.empty()) {
                lines_->erase(line_);
            } else {
                places.front().notify_all();
            }
        }

        /// Returns when the place is the first of its line. All places of a line wait for admission at the same
        /// time, so that their batches can form a run.
        Task<> wait(size_t bytes = 0) {
            Line& line = line_->second;
            if (needs_admission_) co_await line.admission->wait(line.account, bytes, line.log);
            while (own_ != line.places.begin()) (void)co_await own_->wait();
        }

    private:
        friend class AppendQueue;
        Place(Lines& lines, Lines::iterator line, bool needs_admission)
            : lines_(&lines),
              line_(line),
              own_(std::prev(line->second.places.end())),
              needs_admission_(needs_admission) {}

        Lines* lines_;
        Lines::iterator line_;
        std::list<Event>::iterator own_;
        bool needs_admission_;
    };

    [[nodiscard]] bool has(const Key& key) const { return lines_.contains(key); }
    /// Whether a place of that line, which exists, has needed admission.
    [[nodiscard]] bool uses_admission(const Key& key) const {
        return lines_.at(key).log != nullptr;
    }
    /// With a `log`, the place also needs admission to that log's journal.
    Place join(const Key& key, const storage::Log* log = nullptr) {
        const Lines::iterator at = lines_.try_emplace(key).first;
        Line& line = at->second;
        line.places.emplace_back(runtime_);
        if (log != nullptr && line.log == nullptr) {
            CHECK(std::holds_alternative<ClientPartition>(key), "only a client has a share");
            line.account.client = std::get<ClientPartition>(key).first;
            line.admission = &log->admission();
            line.log = log;
        }
        return {lines_, at, log != nullptr};
    }

private:
    Runtime& runtime_;
    Lines lines_;
};

}  // namespace ottla::broker
