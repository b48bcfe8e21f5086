// SPDX-License-Identifier: Apache-2.0
// RedriveProgress: how far the redrives of a group have come. It is kept in the offsets of the group
// GROUP.redrive, and for a single cause in those of GROUP.redrive.CAUSE.
//
// A redrive reads a window of dead letters, and sends their records in the order of LetterKey. Within
// a window, the metadata of the committed offset says which key comes next:
//
//   redrive-1 WINDOW_END NEXT_OFFSET SENDING_END PARTITION TOPIC
//
// Invariants: a dead letter is new unless one of the two positions that apply to it has handled it.
// Only the holder of the lock saves a position.
#pragma once

#include <array>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "client/redrive_lock.h"

namespace ottla::client {

inline constexpr std::array<std::string_view, 4> kDeadLetterCauses = {"rejected", "delivery-limit",
                                                                      "expired", "other"};

/// The partition and the offset of a dead letter's original record.
using LetterKey = std::pair<TopicPartition, Offset>;

/// In one partition of the dead-letter topic.
struct RedrivePosition {
    /// The dead letters before it are handled.
    Offset offset{0};
    /// So are those before this offset whose key is below `next`.
    Offset window_end{0};
    LetterKey next{};
    /// The records from `next` up to this offset of their partition may have been sent.
    Offset sending_end{0};

    [[nodiscard]] bool has_handled(Offset letter, const LetterKey& key) const {
        return letter < offset || (letter < window_end && key < next);
    }
    [[nodiscard]] bool may_have_sent(Offset letter, const LetterKey& key) const {
        return letter < window_end && key.first == next.first && key.second < sending_end;
    }
    bool operator==(const RedrivePosition&) const = default;
};

class RedriveProgress {
public:
    /// An empty `cause` means all. `run` is unique, and `timeout` is that of each request.
    RedriveProgress(
        Client& client, std::string group, std::string cause, std::string run, Duration timeout)
        : client_(client),
          group_(std::move(group)),
          cause_(std::move(cause)),
          timeout_(timeout),
          lock_(client, group_of(""), std::move(run), timeout) {}

    Task<Status> load();
    /// Acquires the lock, and loads again. `topic` is the dead-letter topic.
    Task<Status> lock_and_load(std::string topic);
    Task<Status> save(TopicPartition partition, RedrivePosition position);

    /// What was stored for exactly this cause.
    [[nodiscard]] RedrivePosition position(std::string_view cause,
                                           const TopicPartition& partition) const;
    [[nodiscard]] RedriveLock& lock() { return lock_; }

private:
    using Positions = std::map<TopicPartition, RedrivePosition>;

    [[nodiscard]] Instant deadline() const { return client_.runtime().now() + timeout_; }
    [[nodiscard]] std::string group_of(std::string_view cause) const;
    Task<Result<Positions>> fetch(std::string_view cause);
    Task<Status> commit(const TopicPartition& partition, const RedrivePosition& position);

    Client& client_;
    const std::string group_;
    const std::string cause_;
    const Duration timeout_;
    RedriveLock lock_;
    /// By cause.
    std::map<std::string, Positions, std::less<>> positions_;
};

}  // namespace ottla::client
