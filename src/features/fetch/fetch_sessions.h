// SPDX-License-Identifier: Apache-2.0
// FetchSessions: what clients fetch again and again, so that neither side has to repeat it (KIP-227).
//
//   (0, 0)     a full fetch: names every partition, is told about each, and opens a session if there is room
//   (id, n)    an incremental one: names what changed, and is told about what changed
//   (id, 0)    closes that session and opens another;  (id, -1), (0, -1): closes it, opens none
//
// An incremental answer has the partitions with records, an error, or another high watermark or log start than the
// client knows; what had records goes behind all others, so that a limit of bytes starves none (trap 48).
//
// A session is opened while there is room, instead of one that nobody used for two minutes, or instead of a smaller
// one that is as old; followers go before consumers. Who gets none is answered with id 0, and fetches in full.
// So that nobody makes us remember more than we have, bytes are bounded as well: a session that outgrows them is
// gone, and its client told that it is unknown, which makes it begin anew.
//
// One for each shard, for the connections that are there. Ids differ between shards: a client that comes back to
// another one is never taken for somebody else. pure
#pragma once

#include <expected>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include "features/fetch/fetch_partition.h"
#include "ottla/metrics.h"
#include "ottla/result.h"
#include "ottla/types.h"

namespace ottla::broker {

/// A topic as clients of one version name it: by id from 13 on, by name before.
struct FetchTopic {
    std::string name;
    Uuid id;
    auto operator<=>(const FetchTopic&) const = default;
};

/// A partition as its client names it.
struct NamedPartition {
    std::shared_ptr<const FetchTopic> topic;
    PartitionIndex index;
    FetchPosition position;
};

struct ForgottenPartition {
    std::shared_ptr<const FetchTopic> topic;
    PartitionIndex index;
};

/// What there is to say about one partition. Without offsets where it is an error.
struct FetchNews {
    Offset high_watermark = kNoOffset;
    Offset log_start = kNoOffset;
    bool has_records = false;
    /// Or another word that the client has to hear: where its log parts from ours, whom it should ask instead.
    bool is_error = false;
};

/// The partitions of one client, in the order in which they are read.
class FetchSession {
public:
    struct Partition : NamedPartition {
        /// What the client was told last; none before that, and after an error.
        Offset high_watermark = kNoOffset;
        Offset log_start = kNoOffset;
    };

    FetchSession() = default;
    explicit FetchSession(std::vector<NamedPartition> named) { change(std::move(named), {}); }

    /// The next incremental fetch. New partitions go to the end; of one that is named twice the last word counts.
    void update(std::vector<NamedPartition> named,
                const std::vector<ForgottenPartition>& forgotten);
    /// One item of news for each partition, in their order. Gives back which of them the client has to be told.
    std::vector<bool> tell(std::span<const FetchNews> news);

    [[nodiscard]] const std::vector<Partition>& partitions() const { return partitions_; }
    /// That the next incremental fetch has to name.
    [[nodiscard]] int32_t epoch() const { return epoch_; }
    /// At most, in memory.
    [[nodiscard]] size_t bytes() const { return bytes_; }

private:
    void change(std::vector<NamedPartition> named,
                const std::vector<ForgottenPartition>& forgotten);
    void rotate(std::span<const FetchNews> news);

    std::vector<Partition> partitions_;
    int32_t epoch_ = 1;
    size_t bytes_ = 0;
};

class FetchSessions {
public:
    struct Limits {
        size_t sessions = 0;
        size_t bytes = 0;
    };
    struct Request {
        int32_t session_id = 0;
        int32_t epoch = -1;
        bool names_ids = false;
        bool is_follower = false;
        std::vector<NamedPartition> named;
        std::vector<ForgottenPartition> forgotten;
    };
    /// One fetch, from its request to its answer.
    struct Turn {
        /// What it reads. Others may use the session meanwhile: `end` finds out.
        std::shared_ptr<FetchSession> session;
        bool is_full = true;
        bool opens = false;
        bool names_ids = false;
        bool is_follower = false;
        int32_t session_id = 0;
        /// The session's, as long as this is its latest fetch.
        int32_t epoch = 1;
    };
    struct Outcome {
        ErrorCode error = ErrorCode::none;
        int32_t session_id = 0;
        /// Of the turn's partitions, in their order; a full fetch is told about all.
        std::vector<bool> told;
    };

    explicit FetchSessions(Limits limits, ShardIndex shard = {}, uint32_t shards = 1);

    /// fetch_session_id_not_found, invalid_fetch_session_epoch, fetch_session_topic_id_error.
    std::expected<Turn, ErrorCode> begin(Request request, Instant now);
    /// `random`: where the id of a new session is looked for.
    Outcome end(const Turn& turn, std::span<const FetchNews> news, Instant now, uint64_t random);
    /// Nothing is told, since the client has to slow down: what is new stays new.
    [[nodiscard]] static Outcome end_throttled(const Turn& turn);

    /// A consumer's session on its way to another shard, with its connection.
    struct Moved {
        FetchSession session;
        bool names_ids = false;
        Instant opened;
    };
    std::optional<Moved> take(int32_t id);
    /// Under the same id. Without room for it, the client has to open a new session.
    void adopt(int32_t id, Moved moved, Instant now);

    /// Before the first session is opened.
    void count_in(Metrics& metrics);
    [[nodiscard]] size_t size() const { return sessions_.size(); }
    [[nodiscard]] size_t bytes() const { return bytes_; }

private:
    /// By worth: of a follower, number of partitions, id.
    using Worth = std::tuple<bool, size_t, int32_t>;
    struct Known {
        std::shared_ptr<FetchSession> session;
        bool names_ids = false;
        bool is_follower = false;
        Instant opened;
        Instant used;
        size_t bytes = 0;
        Worth worth;
        std::list<int32_t>::iterator place;  // in by_use_
    };
    using Sessions = std::map<int32_t, Known>;

    int32_t open(const Turn& turn, Instant now, uint64_t random);
    bool make_room(const Worth& newcomer, size_t bytes, Instant now);
    bool evict_for(const Worth& newcomer, Instant now);
    void touch(Sessions::iterator known, Instant now);
    void remove(Sessions::iterator known);

    const Limits limits_;
    const int32_t first_id_;
    const int32_t id_step_;
    Sessions sessions_;
    std::list<int32_t> by_use_;  // ids, the longest unused first
    std::set<Worth> evictable_;  // by whoever is worth more
    std::set<Worth> young_;      // consumers that only followers may evict
    size_t bytes_ = 0;
    Gauge* open_ = nullptr;
    Counter* evictions_ = nullptr;
};

}  // namespace ottla::broker
