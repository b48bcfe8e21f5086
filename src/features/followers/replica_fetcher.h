// SPDX-License-Identifier: Apache-2.0
// ReplicaFetcher: fetches from one leader what the partitions of this shard that follow it lack. One
// session (replica_session.h), one request at a time; several shards make several.
//
//   take_news -> [wait for syncs] -> ask -> take the answer: append, learn ends, part, begin anew -> ...
//
// What came is durable before it is asked for more: a fetch offset is an acknowledgement, and producers with
// acks=all wait for it. So no long poll is sent while a sync (or a cut of a log) is under way, which is over in
// a moment: the request waits for it. Where it takes longer, the others are fetched meanwhile, without waiting at
// the leader. A long poll that is under way when partitions come to this leader is abandoned, and the session starts
// over on a spare connection (fetch_connections.h).
// Below the leader's high watermark nobody waits for an acknowledgement: there fetches and syncs overlap.
//
// Records that have to wait for their journal hold up the partitions of that log directory, and no others.
//
// A partition that the leader refuses rests, longer and longer, and holds up no other. Memory: one answer for each log
// directory (replica.fetch.response.max.bytes, or one batch). Belongs to the shard; close it before it dies.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "features/followers/fetch_connections.h"
#include "ottla/sync.h"
#include "replication/purges.h"
#include "shard/replica_session.h"
#include "shard/services.h"
#include "storage/disk/journal_admission.h"
#include "storage/segment/leader_epochs.h"

namespace ottla::replication {
class LeaderCheck;
class Partition;
}

namespace ottla::broker {

class Replicas;

class ReplicaFetcher {
public:
    ReplicaFetcher(const Services& services, Replicas& replicas, BrokerId leader);
    ReplicaFetcher(const ReplicaFetcher&) = delete;
    ReplicaFetcher& operator=(const ReplicaFetcher&) = delete;

    /// The partition follows this leader, perhaps in another epoch than before.
    void follow(const PartitionKey& key);
    void leave(const PartitionKey& key);
    /// It has synced, was cut, or begins elsewhere now.
    void moved(const PartitionKey& key);
    /// Replicas::may_follow says more.
    void look_again();
    /// The leader may have another address, or know more: nobody rests any longer.
    void metadata_changed();
    Task<> close();
    /// When the connection to the leader failed, unless there is a new one.
    [[nodiscard]] const std::optional<Instant>& lost_at() const { return lost_at_; }

private:
    struct Followed {
        /// After the last refusal.
        Duration rest{};
        Instant rests_until;
        /// A cut or a new beginning is queued. Asked for meanwhile, it would get a second one, which would take
        /// away what it has fetched and reported behind the first.
        bool is_reshaping = false;
        /// See FollowerLog. It is forgotten once the replica is in sync, because not every leader counts purges.
        std::optional<int32_t> copied_at_purge_count;
    };
    /// What the leader said about where a log parts from its own.
    struct Parting {
        PartitionKey key;
        LeaderEpoch epoch;
        storage::EpochEnd leaders;
    };
    /// The leader has nothing below `start`, and this replica nothing from there on.
    struct Anew {
        PartitionKey key;
        LeaderEpoch epoch;
        Offset start;
        Buffer records;
        replication::PurgeInfo purges{};
    };
    using Answer = Result<protocol::FetchResponse>;
    using Data = protocol::FetchResponse::PartitionData;
    /// Fetched records that wait for their journal.
    struct Queued {
        PartitionKey key;
        ReplicaSession::Position requested;
        Data data;
    };

    Task<> run();
    Task<> wait_for_news(Instant until);
    void take_news();
    /// The partition no longer waits for its disk.
    void end_pending(const PartitionKey& key);
    void look_at(const PartitionKey& key);
    /// True if the partition is not to be fetched until queued records are appended. It is looked at again then.
    bool hold_back(const PartitionKey& key, const std::string& log_dir);
    [[nodiscard]] Instant next_end_of_rest() const;

    Task<Status> connect();
    /// True if the metadata has changed in a way that suggests that the connections are dead.
    bool has_lost_contact();
    [[nodiscard]] bool has_partitions_to_add() const;
    [[nodiscard]] protocol::FetchRequest make_request(Duration wait) const;
    /// Nothing: it was given up.
    Task<std::optional<Answer>> ask(protocol::FetchRequest request);
    Task<Status> fetch_once();
    void repeat_out_of_sync();
    void note_loss();
    Task<> fail_for_now(Error why);

    // replica_answers.cc
    Task<> take(protocol::FetchResponse response);
    Task<> take_queued(std::string log_dir, std::vector<Queued> queued);
    Task<Status> take_when_admitted(Queued& one);
    /// `asked` is null if the partition was not in the request.
    void take_one(const PartitionKey& key, const ReplicaSession::Position* asked, Data& data);
    /// False if the records do not continue the log.
    bool take_records(const PartitionKey& key, replication::Partition& partition, Data& data);
    /// Whether `records`, fetched from `from`, may be appended. If not, the log is replicated again.
    bool accepts(const PartitionKey& key,
                 replication::Partition& partition,
                 Offset from,
                 const Buffer& records,
                 replication::PurgeInfo purges);
    /// Has the node replace the log with an empty one.
    Task<> replicate_again(PartitionKey key, std::string why, bool keeps_old = false);
    /// Once, until the partition goes on.
    void complain(const PartitionKey& key, std::string_view what);
    void rest(const PartitionKey& key, Duration longest);
    void rest_until(const PartitionKey& key, Instant end);
    [[nodiscard]] replication::Partition* find(const PartitionKey& key) const;
    void set_reshaping(const PartitionKey& key, LeaderEpoch epoch, bool is);
    Task<> part(std::vector<Parting> partings);
    Task<Status> part_one(const Parting& parting);
    Task<> begin_anew(std::vector<Anew> ones);
    Task<Status> begin_one(Anew& one);
    /// Of partitions that the leader finds out of range.
    Task<Status> find_places(std::vector<PartitionKey> strays);
    Task<Result<std::map<PartitionKey, Offset>>> list_offsets(std::vector<PartitionKey> keys,
                                                              int64_t timestamp);
    Task<Status> fetch_from_start(std::vector<Anew> ones);

    // leader_checks.cc
    /// False if the partition fetches as usual.
    bool waits_for_repair(const PartitionKey& key, replication::Partition& partition);
    /// One step of the checks in `checks_`.
    Task<Status> check_leader();
    /// Null if the partition needs none any more, or follows in another epoch.
    replication::LeaderCheck* check_of(const PartitionKey& key, LeaderEpoch epoch);
    void take_check(const PartitionKey& key, replication::LeaderCheck& check, const Data& data);

    Runtime& runtime_;
    const NodeFacts& node_;
    Logger& log_;
    const MetadataView& metadata_;
    PartitionTable& partitions_;
    ControllerClient& controller_;
    Replicas& replicas_;
    const BrokerId leader_;
    const bool has_one_directory_;
    std::map<PartitionKey, Followed> followed_;
    /// To be looked at before the next request.
    std::set<PartitionKey> news_;
    /// Back in a moment.
    std::set<PartitionKey> pending_;
    Instant patience_;  ///< with those
    /// These wait for a slow disk, so no other partition waits for their syncs.
    std::set<PartitionKey> slow_;
    /// For each log directory that has queued records: their partitions, and those that were held back since.
    std::map<std::string, std::set<PartitionKey>> held_back_;
    std::set<std::pair<Instant, PartitionKey>> resting_;
    std::vector<PartitionKey> strays_;
    /// These lack segments, and their LeaderCheck is not over.
    std::set<PartitionKey> checks_;
    /// The response that is being taken makes these logs restart.
    std::vector<Anew> restarts_;
    ReplicaSession session_;
    /// When the partitions outside their ISR are repeated next; never while there is none.
    Instant repeat_at_ = kNever;
    /// As of the last image: the leader's broker epoch, and whether it and this broker were unfenced.
    BrokerEpoch leader_epoch_{-1};
    bool was_leader_live_ = false;
    bool was_live_ = false;
    bool was_connected_ = false;
    bool is_running_ = false;
    bool is_closing_ = false;
    std::optional<Instant> lost_at_;
    bool has_failed_ = false;  ///< and the log says so
    Event changed_;
    FetchConnections connections_;
    Gate inside_;
};

}  // namespace ottla::broker
