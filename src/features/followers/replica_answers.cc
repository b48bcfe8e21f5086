// SPDX-License-Identifier: Apache-2.0
// What a leader answers to a ReplicaFetcher, partition by partition.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/recovery_epochs.h"
#include "config/node_facts.h"
#include "features/followers/continuation.h"
#include "features/followers/replica_fetcher.h"
#include "features/followers/replicas.h"
#include "ottla/fan_out.h"
#include "ottla/log.h"
#include "protocol/list_offsets.h"
#include "shard/controller_client.h"
#include "shard/metadata_view.h"
#include "shard/partition_table.h"

namespace ottla::broker {

namespace {

using namespace std::chrono_literals;
using protocol::FetchRequest;
using protocol::FetchResponse;
using protocol::ListOffsetsRequest;

constexpr Duration kFirstRest = 10ms;
/// The journal makes room in less.
constexpr Duration kRoomRest = 5ms;
constexpr size_t kLogsAtOnce = 16;  ///< that are cut
constexpr int64_t kLatest = -1;
constexpr int64_t kEarliest = -2;

bool is_isr_member(const replication::Partition& partition, BrokerId replica) {
    return std::ranges::count(partition.leadership().in_sync_replicas, replica) != 0;
}

/// After an unclean election the leader may write offsets that were deleted here, and a log's start never goes back.
/// Nor does a truncation bring back the values that compaction replaced with the truncated ones, or local
/// segments whose remote copies reach into the truncated records.
bool needs_new_log(replication::Partition& partition, BrokerId self, storage::EpochEnd leaders) {
    if (is_isr_member(partition, self)) return false;
    const storage::Log& log = partition.log();
    const Offset own_end = log.end_offset_for_epoch(leaders.epoch).end;
    const Offset common_end = own_end == kNoOffset ? leaders.end : std::min(own_end, leaders.end);
    return leaders.end < log.log_start() || ((log.config().compacts || log.has_remote_part()) &&
                                             common_end < partition.high_watermark());
}

/// A recovery can bring back an ISR whose members lack committed records, and one of them may lead now.
bool may_lose_committed(replication::Partition& partition,
                        const NodeFacts& node,
                        storage::EpochEnd leaders) {
    const storage::Log& log = partition.log();
    const Offset own_end = log.end_offset_for_epoch(leaders.epoch).end;
    const Offset common_end = std::max(
        log.log_start(), own_end == kNoOffset ? leaders.end : std::min(own_end, leaders.end));
    return common_end < (node.has_replaced_metadata ? log.log_end() : partition.high_watermark()) &&
           is_across_recovery(log.epoch_at(common_end), partition.leadership().epoch);
}

/// A leader has no epochs below its log start, so it cannot report a divergence there. Records that an earlier leader
/// wrote above the high watermark may never have been committed, and deleting them would keep their producer state.
bool may_diverge_unnoticed(const replication::Partition& partition, Offset leaders_start) {
    const replication::FollowerPosition own = partition.position();
    return leaders_start >= own.from && partition.high_watermark() < own.from &&
           own.last_epoch != own.current_epoch;
}

/// Whether the leader has the next records only in the remote store, in which case the log is restarted behind them.
bool skips_remote_part(replication::Partition* partition,
                       const FetchResponse::PartitionData& data) {
    if (ErrorCode{data.error_code} != ErrorCode::offset_moved_to_tiered_storage ||
        partition == nullptr || partition->remote_tier() == nullptr)
        return false;
    partition->remote_tier()->skip_remote_part(*partition);
    return true;
}

replication::PurgeInfo purges_of(const FetchResponse::PartitionData& data) {
    return {.is_intact = data.ottla_is_intact, .count = data.ottla_purge_count};
}

}  // namespace

replication::Partition* ReplicaFetcher::find(const PartitionKey& key) const {
    replication::Partition* const partition = partitions_.find(key);
    const bool is_ours = partition != nullptr && partition->leadership().leader == leader_;
    return is_ours ? partition : nullptr;
}

Task<> ReplicaFetcher::take(FetchResponse response) {
    std::map<std::string, std::vector<Queued>> queued;
    std::vector<Parting> partings;
    for (auto& topic : response.responses) {
        for (Data& data : topic.partitions) {
            const PartitionKey key{topic.topic_id, PartitionIndex{data.partition_index}};
            const bool parts = data.error_code == 0 && data.diverging_epoch.end_offset >= 0;
            const ReplicaSession::Position* const asked = session_.requested(key);
            const size_t bytes = data.records && !parts ? data.records->size() : 0;
            replication::Partition* const partition =
                bytes > 0 && asked != nullptr ? find(key) : nullptr;
            if (partition != nullptr && hold_back(key, partition->log().log_dir())) {
                // It was idle when the others were queued, and gets these records again after them.
                news_.insert(key);
                continue;
            }
            if (partition != nullptr && !partition->log().admission().try_enter(bytes)) {
                queued[partition->log().log_dir()].push_back({key, *asked, std::move(data)});
                continue;
            }
            if (!parts || asked == nullptr) {
                take_one(key, asked, data);
                continue;
            }
            const storage::EpochEnd leaders{LeaderEpoch{data.diverging_epoch.epoch},
                                            Offset{data.diverging_epoch.end_offset}};
            partings.push_back({key, asked->current_epoch, leaders});
            session_.rests(key);
        }
    }
    if (!partings.empty()) runtime_.spawn(part(std::move(partings)));
    if (!restarts_.empty()) runtime_.spawn(begin_anew(std::exchange(restarts_, {})));
    session_.take_response(response);
    for (auto& [log_dir, ones] : queued) {
        Task<> taking = take_queued(log_dir, std::move(ones));
        if (has_one_directory_) {
            co_await std::move(taking);
        } else {
            runtime_.spawn(std::move(taking));
        }
    }
}

Task<> ReplicaFetcher::take_queued(std::string log_dir, std::vector<Queued> queued) {
    const Gate::Pass inside = inside_.enter();
    if (!inside) co_return;
    const auto [held, is_new] = held_back_.try_emplace(log_dir);
    CHECK(is_new, "one response at a time waits for a journal");
    std::vector<Task<Status>> waits;
    for (Queued& one : queued) {
        held->second.insert(one.key);
        news_.insert(one.key);
        waits.push_back(take_when_admitted(one));
    }
    (void)co_await when_all(runtime_, std::move(waits));
    if (!restarts_.empty()) runtime_.spawn(begin_anew(std::exchange(restarts_, {})));
    const auto released = held_back_.extract(held);
    for (const PartitionKey& key : released.mapped()) moved(key);
}

/// Each leader gets the share of one principal. To the partition, the response has only arrived later.
Task<Status> ReplicaFetcher::take_when_admitted(Queued& one) {
    replication::Partition* const partition = find(one.key);
    if (partition == nullptr) co_return Status();
    FairAccount account{.client = {.principal = static_cast<uint64_t>(leader_.value())}};
    co_await partition->log().admission().wait(account, one.data.records->size());
    if (!is_closing_) take_one(one.key, &one.requested, one.data);
    co_return Status();
}

void ReplicaFetcher::take_one(const PartitionKey& key,
                              const ReplicaSession::Position* asked,
                              Data& data) {
    replication::Partition* const partition = find(key);
    const bool is_current = asked != nullptr && partition != nullptr && followed_.contains(key) &&
                            partition->leadership().epoch == asked->current_epoch;
    if (!is_current) return;  // It was told already, and looks at the partition anew.
    // A repair truncated the log while the request was under way: the answer would leave a gap.
    if (asked->from > partition->log().log_end()) return moved(key);
    if (partition->log().has_remote_part() && asked->from < partition->log().local_log_start())
        return moved(key);
    const Duration longest = replicas_.fetcher_settings().max_backoff;
    if (skips_remote_part(partition, data)) return rest(key, longest);
    switch (static_cast<ErrorCode>(data.error_code)) {
        case ErrorCode::none: break;
        case ErrorCode::offset_out_of_range:
            // Whatever becomes of the search for its place, it is asked for again.
            strays_.push_back(key);
            return rest(key, longest);
        case ErrorCode::unknown_topic_id:
        case ErrorCode::not_leader_or_follower:
        case ErrorCode::fenced_leader_epoch:
        case ErrorCode::unknown_leader_epoch:
            // One of us has not seen the newest metadata yet.
            return rest(key, longest);
        default:
            complain(key, fmt::format("failed to fetch {1} from leader {0}, retrying: {2}",
                                      leader_.value(), partition->log().path(),
                                      name_of(ErrorCode{data.error_code})));
            return rest(key, longest);
    }
    const LeaderEpoch epoch = asked->current_epoch;
    if (may_diverge_unnoticed(*partition, Offset{data.log_start_offset})) {
        session_.rests(key);
        const Buffer records = data.records ? data.records->flatten() : Buffer();
        const Offset end = partition->log().log_end();
        restarts_.push_back({key, epoch, end, records, purges_of(data)});
        return;
    }
    if (data.records && !data.records->empty()) {
        if (!take_records(key, *partition, data)) return;
    } else {
        followed_[key].rest = {};
        // Its own retention moved the start. The leader waits for that, for the ISR and for DeleteRecords.
        if (asked->log_start != partition->log().log_start()) news_.insert(key);
    }
    partition->learn_ends(epoch, Offset{data.high_watermark}, Offset{data.log_start_offset});
    if (partition->log().log_end() >= Offset{data.high_watermark}) {
        replicas_.repairs().caught_up(*partition);
    }
}

bool ReplicaFetcher::accepts(const PartitionKey& key,
                             replication::Partition& partition,
                             Offset from,
                             const Buffer& records,
                             replication::PurgeInfo purges) {
    const storage::Log& log = partition.log();
    std::optional<int32_t>& copied_at = followed_[key].copied_at_purge_count;
    const bool is_empty = log.log_end() == log.log_start() && !log.first_open_transaction();
    if (is_empty || from > log.log_end()) copied_at = purges.count;
    if (node_.faults.planted("ignore-purges")) purges.is_intact = true;
    const Continuation continuation =
        check_continuation({log.log_start(), from, copied_at}, records.span(), purges);
    if (continuation.conflict.empty()) {
        if (continuation.purged_end) partition.purged(*continuation.purged_end);
        return true;
    }
    rest(key, replicas_.fetcher_settings().max_backoff);
    // It lacks committed records, so metadata that shows it in the ISR is about to change.
    if (!is_isr_member(partition, node_.id))
        runtime_.spawn(replicate_again(key, std::string(continuation.conflict)));
    return false;
}

Task<> ReplicaFetcher::replicate_again(PartitionKey key, std::string why, bool keeps_old) {
    const Gate::Pass inside = inside_.enter();
    if (!inside) co_return;
    replication::Partition& partition = *find(key);
    log_.write(LogLevel::warning,
               fmt::format("{} {} to replicate it again: {}",
                           keeps_old ? "setting aside" : "deleting", partition.log().path(), why));
    leave(key);
    (void)co_await controller_.recreate_log(key, partition.leadership().epoch, keeps_old);
}

bool ReplicaFetcher::take_records(const PartitionKey& key,
                                  replication::Partition& partition,
                                  Data& data) {
    const LeaderEpoch epoch = partition.leadership().epoch;
    replicas_.fetched(partition, data.records->size());
    const Buffer records = data.records->flatten();
    data.records.reset();
    if (!accepts(key, partition, partition.log().log_end(), records, purges_of(data))) return false;
    const Status taken = partition.append_as_follower(epoch, records);
    session_.rests(key);
    if (!taken && taken.error().code != ErrorCode::would_block) {
        complain(key, fmt::format("failed to append the records fetched from leader {} to {}: {}",
                                  leader_.value(), partition.log().path(), taken.error().detail));
        rest(key, replicas_.fetcher_settings().max_backoff);
        return true;
    }
    followed_[key].rest = {};
    news_.insert(key);
    if (!taken) rest(key, kRoomRest);
    return true;
}

void ReplicaFetcher::complain(const PartitionKey& key, std::string_view what) {
    if (followed_[key].rest == Duration{}) log_.write(LogLevel::warning, what);
}

void ReplicaFetcher::rest(const PartitionKey& key, Duration longest) {
    Followed& followed = followed_[key];
    followed.rest = std::min(std::max(followed.rest * 2, kFirstRest), longest);
    rest_until(key, runtime_.now() + followed.rest);
}

void ReplicaFetcher::rest_until(const PartitionKey& key, Instant end) {
    followed_[key].rests_until = end;
    resting_.emplace(end, key);
    session_.rests(key);
}

/// What was queued in another epoch does nothing, and `follow` has forgotten it.
void ReplicaFetcher::set_reshaping(const PartitionKey& key, LeaderEpoch epoch, bool is) {
    const auto followed = followed_.find(key);
    const replication::Partition* const partition = find(key);
    if (followed == followed_.end() || partition == nullptr) return;
    if (partition->leadership().epoch == epoch) followed->second.is_reshaping = is;
}

Task<> ReplicaFetcher::part(std::vector<Parting> partings) {
    const Gate::Pass inside = inside_.enter();
    for (const Parting& one : partings) set_reshaping(one.key, one.epoch, true);
    auto each = [this, &partings](size_t i) { return part_one(partings[i]); };
    auto all = fan_out(runtime_, partings.size(), kLogsAtOnce, each);
    (void)co_await std::move(all);
}

Task<Status> ReplicaFetcher::part_one(const Parting& parting) {
    replication::Partition* const partition = find(parting.key);
    if (partition != nullptr && partition->leadership().epoch == parting.epoch &&
        may_lose_committed(*partition, node_, parting.leaders)) {
        // An empty log must not be elected. So it waits until the leader has removed it from the ISR, and then
        // leaves the ELR.
        const bool is_eligible =
            std::ranges::count(partition->leadership().eligible, node_.id) != 0;
        bool waits = is_isr_member(*partition, node_.id);
        if (is_eligible) waits = co_await replicas_.repairs().withdraw(parting.key);
        if (!waits) {
            co_await replicate_again(
                parting.key, "it has records from before a quorum recovery that the leader lacks",
                true);
            co_return Status();
        }
        set_reshaping(parting.key, parting.epoch, false);
        if (followed_.contains(parting.key)) rest(parting.key, 1s);
        co_return Status();
    }
    if (partition != nullptr && partition->leadership().epoch == parting.epoch &&
        needs_new_log(*partition, node_.id, parting.leaders)) {
        co_await replicate_again(parting.key,
                                 "it diverges from the leader at records that it has already "
                                 "deleted or may have compacted");
        co_return Status();
    }
    if (partition != nullptr) {
        const Offset before = partition->log().log_end();
        auto parts = partition->part_at(parting.epoch, parting.leaders);
        const Status done = co_await std::move(parts);
        replication::Partition* const after = find(parting.key);
        if (done && after != nullptr && after->log().log_end() < before) {
            log_.write(
                LogLevel::info,
                fmt::format("truncated {0} to offset {2}: removed {1} record(s) that the leader "
                            "does not have",
                            after->log().path(), before - after->log().log_end(),
                            after->log().log_end().value()));
        }
        if (!done && followed_.contains(parting.key)) rest(parting.key, 1s);
    }
    set_reshaping(parting.key, parting.epoch, false);
    moved(parting.key);
    co_return Status();
}

Task<Result<std::map<PartitionKey, Offset>>> ReplicaFetcher::list_offsets(
    std::vector<PartitionKey> keys, int64_t timestamp) {
    ListOffsetsRequest request;
    request.replica_id = node_.id.value();
    std::map<std::string, Uuid> ids;
    for (const PartitionKey& key : keys) {
        replication::Partition* const partition = find(key);
        if (partition == nullptr) continue;
        const std::string& name = partition->log_name().topic;
        ids.emplace(name, key.topic_id);
        const bool same = !request.topics.empty() && request.topics.back().name == name;
        auto& topic = same ? request.topics.back() : request.topics.emplace_back();
        topic.name = name;
        topic.partitions.push_back(
            {key.index.value(), partition->leadership().epoch.value(), timestamp});
    }
    const Duration timeout = replicas_.fetcher_settings().socket_timeout;
    client::Connection* const connection = connections_.active();
    if (connection == nullptr) co_return fail(ErrorCode::cancelled, "the connection was closed");
    auto asking = connection->call(std::move(request), runtime_.now() + timeout);
    CO_TRY(const auto response, co_await std::move(asking));
    std::map<PartitionKey, Offset> found;
    for (const auto& topic : response.topics) {
        const auto id = ids.find(topic.name);
        for (const auto& partition : topic.partitions) {
            if (partition.error_code != 0 || id == ids.end()) continue;
            found.emplace(PartitionKey{id->second, PartitionIndex{partition.partition_index}},
                          Offset{partition.offset});
        }
    }
    co_return found;
}

/// As Kafka's followers do: below the leader's start they begin anew there, beyond its end they go back to it.
Task<Status> ReplicaFetcher::find_places(std::vector<PartitionKey> strays) {
    CO_TRY(const auto starts, co_await list_offsets(strays, kEarliest));
    std::vector<Anew> anew;
    std::vector<PartitionKey> beyond;
    for (const PartitionKey& key : strays) {
        replication::Partition* const partition = find(key);
        const auto start = starts.find(key);
        if (partition == nullptr || start == starts.end()) continue;
        if (start->second > partition->log().log_end()) {
            anew.push_back({key, partition->leadership().epoch, start->second, {}});
        } else {
            beyond.push_back(key);
        }
    }
    std::vector<Parting> partings;
    if (!beyond.empty()) {
        CO_TRY(const auto ends, co_await list_offsets(beyond, kLatest));
        for (const PartitionKey& key : beyond) {
            replication::Partition* const partition = find(key);
            const auto end = ends.find(key);
            if (partition == nullptr || end == ends.end()) continue;
            const replication::FollowerPosition own = partition->position();
            if (end->second >= own.from) continue;
            partings.push_back({key, own.current_epoch, {own.last_epoch, end->second}});
        }
    }
    if (!partings.empty()) runtime_.spawn(part(std::move(partings)));
    if (anew.empty()) co_return Status();
    co_return co_await fetch_from_start(std::move(anew));
}

/// Outside the session: it is not their own end that they ask from. Nor do they tell where their logs start, or
/// the leader would count what is before that place as durable here, and perhaps take them into the ISR.
Task<Status> ReplicaFetcher::fetch_from_start(std::vector<Anew> ones) {
    FetchRequest request = make_request({});
    request.session_epoch = -1;
    std::map<PartitionKey, Anew*> by_key;
    for (Anew& one : ones) {
        by_key.emplace(one.key, &one);
        auto& topic = request.topics.emplace_back();
        topic.topic_id = one.key.topic_id;
        FetchRequest::FetchPartition entry;
        entry.partition = one.key.index.value();
        entry.current_leader_epoch = one.epoch.value();
        entry.fetch_offset = one.start.value();
        entry.partition_max_bytes = replicas_.fetcher_settings().max_partition_bytes;
        topic.partitions.push_back(entry);
    }
    auto asking = ask(std::move(request));
    std::optional<Answer> answer = co_await std::move(asking);
    if (!answer) co_return Status();
    CO_TRY(FetchResponse response, *std::move(answer));
    std::vector<Anew> found;
    std::vector<PartitionKey> left_out;
    for (auto& topic : response.responses) {
        for (Data& data : topic.partitions) {
            const auto one = by_key.find({topic.topic_id, PartitionIndex{data.partition_index}});
            if (one == by_key.end() || skips_remote_part(find(one->first), data) ||
                data.error_code != 0)
                continue;
            if (data.records) one->second->records = data.records->flatten();
            one->second->purges = purges_of(data);
            // Only the first batch tells where the log has to begin, unless the start is known to be
            // between two batches. A size limit or a throttle may have left it out.
            BatchCursor cursor(one->second->records.span());
            if (cursor.next() == BatchStep::batch ||
                Offset{data.high_watermark} == one->second->start) {
                found.push_back(std::move(*one->second));
            } else {
                left_out.push_back(one->first);
            }
            by_key.erase(one);
        }
    }
    if (found.empty()) co_return Status();
    runtime_.spawn(begin_anew(std::move(found)));
    for (const PartitionKey& key : left_out) {
        if (followed_.contains(key)) rest(key, kFirstRest);
    }
    co_return Status();
}

Task<> ReplicaFetcher::begin_anew(std::vector<Anew> ones) {
    const Gate::Pass inside = inside_.enter();
    for (const Anew& one : ones) set_reshaping(one.key, one.epoch, true);
    auto each = [this, &ones](size_t i) { return begin_one(ones[i]); };
    auto all = fan_out(runtime_, ones.size(), kLogsAtOnce, each);
    (void)co_await std::move(all);
}

Task<Status> ReplicaFetcher::begin_one(Anew& one) {
    replication::Partition* const partition = find(one.key);
    const bool is_current = partition != nullptr && followed_.contains(one.key) &&
                            partition->leadership().epoch == one.epoch;
    if (is_current && accepts(one.key, *partition, one.start, one.records, one.purges)) {
        replicas_.fetched(*partition, one.records.size());
        log_.write(LogLevel::info,
                   fmt::format("fully truncated {} to restart at offset {}: the leader has deleted "
                               "all earlier records",
                               partition->log().path(), one.start.value()));
        auto beginning = partition->begin_anew(one.epoch, one.start, std::move(one.records));
        const Status begun = co_await std::move(beginning);
        if (!begun && followed_.contains(one.key)) rest(one.key, 1s);
    }
    set_reshaping(one.key, one.epoch, false);
    moved(one.key);
    co_return Status();
}

}  // namespace ottla::broker
