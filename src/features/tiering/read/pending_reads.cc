// SPDX-License-Identifier: Apache-2.0
#include "features/tiering/read/pending_reads.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/settings/remote_storage.h"

namespace ottla::tiering {

namespace {

constexpr size_t kMaxPendingReads = 16384;
/// Fetches come back empty for this long, and then with an error.
constexpr Duration kReadRetryTime = std::chrono::seconds(10);
/// The default of max.poll.interval.ms, and less while other reads wait for memory.
constexpr Duration kResultLifetime = std::chrono::minutes(5);
constexpr Duration kContendedResultLifetime = std::chrono::seconds(30);
constexpr Duration kStarvedAfter = std::chrono::seconds(2);
constexpr Duration kReclaimInterval = std::chrono::milliseconds(500);
constexpr Duration kErrorLifetime = std::chrono::seconds(5);

Error error_for_client(Error error) {
    if (error.code == ErrorCode::cancelled) {
        error.code = ErrorCode::not_leader_or_follower;
    } else if (error.code != ErrorCode::replica_not_available) {
        error.code = ErrorCode::kafka_storage_error;
    }
    return error;
}

/// A copy, because a slice would keep its whole range for as long as the response waits.
storage::LogSlice first_batches(const RemoteBatches& batches, const storage::Wanted& wanted) {
    const Buffer bytes = batches.bytes();
    storage::LogSlice slice{{}, bytes.empty() ? batches.next : wanted.from};
    size_t size = 0;
    for (BatchCursor cursor(bytes.span());
         cursor.next() == BatchStep::batch && cursor.batch().last_offset() < wanted.upper;) {
        if (size + cursor.batch().size() > wanted.max_bytes &&
            !(wanted.at_least_one && size == 0)) {
            slice.first_too_large = size == 0;
            break;
        }
        size += cursor.batch().size();
        slice.next = cursor.batch().offset_end();
    }
    slice.bytes = Buffer::copy_of(bytes.span().first(size));
    return slice;
}

}  // namespace

PendingReads::PendingReads(const TieringContext& context, RemoteReader& reader)
    : context_(context),
      reader_(reader),
      quota_(context.services,
             context.background,
             {setting::kRemoteLogManagerFetchMaxBytesPerSecond,
              setting::kRemoteLogManagerFetchQuotaWindowNum,
              setting::kRemoteLogManagerFetchQuotaWindowSizeSeconds}) {}

Result<storage::CommittedSlice> PendingReads::read(replication::Partition& partition,
                                                   const storage::Wanted& wanted,
                                                   bool is_committed) {
    if (context_.background.is_stopped())
        return fail(ErrorCode::not_leader_or_follower, "the broker is stopping");
    const ReadKey key{key_of(partition), partition.leadership().epoch, wanted.from, is_committed};
    if (!reads_.contains(key)) {
        if (reads_.size() == kMaxPendingReads) {
            const auto full =
                fail(ErrorCode::kafka_storage_error,
                     fmt::format("{} reads are pending on one shard", kMaxPendingReads));
            context_.status.report(Operation::read, {}, full);
            reclaimed_at_ = context_.runtime.now();
            return full;
        }
        const auto started = reads_[key] = std::make_shared<Read>(context_.runtime);
        context_.background.spawn(run(key, wanted, label_of(remote_name(partition)), started));
    }
    const std::shared_ptr<Read> read = reads_.at(key);
    read->is_awaited = !read->result;
    const Instant now = context_.runtime.now();
    if (now - std::exchange(read->polled_at, now) > kStarvedAfter) read->polled_since = now;
    if (!read->result) {
        reclaim_if_starved(read->polled_since);
        return fail(ErrorCode::would_block);
    }
    storage::CommittedSlice slice;
    if (*read->result) slice.records = first_batches((*read->result)->batches, wanted);
    if (slice.records.first_too_large) return slice;
    reads_.erase(key);
    read->taken.notify_all();
    TRY(Found found, *std::exchange(read->result, std::nullopt));
    if (slice.records.bytes.empty()) return slice;
    slice.aborted = std::move(found.aborted);
    std::erase_if(slice.aborted,
                  [&slice](const auto& one) { return one.first >= slice.records.next; });
    reader_.consume(key.partition, key.from, std::move(found.batches), slice.records.bytes.size(),
                    slice.records.next);
    return slice;
}

Task<Result<PendingReads::Found>> PendingReads::attempt(ReadKey key, storage::Wanted wanted) {
    Found found;
    CO_TRY(found.batches, co_await reader_.read(key.partition, wanted));
    if (key.is_committed && found.batches.has_transactions) {
        CO_TRY(found.aborted,
               co_await reader_.aborted_transactions(key.partition, key.from, found.batches.next));
    }
    const size_t bytes = found.batches.end - found.batches.begin;
    CO_TRY_STATUS(co_await quota_.take(bytes));
    co_return found;
}

Task<> PendingReads::run(ReadKey key,
                         storage::Wanted wanted,
                         std::string label,
                         std::shared_ptr<Read> read) {
    Runtime& runtime = context_.runtime;
    const Instant give_up_at = runtime.now() + kReadRetryTime;
    for (uint32_t failures = 0; !read->result; ++failures) {
        Result<Found> found = co_await attempt(key, wanted);
        if (found) {
            context_.status.report(Operation::read, label, Status());
            read->result = std::move(found);
            break;
        }
        const Result<replication::Partition*> partition = context_.partition(key.partition);
        const bool is_obsolete = !partition || key.from < (*partition)->log().log_start() ||
                                 context_.background.is_stopped();
        if (!is_obsolete)
            context_.status.report(Operation::read, label, std::unexpected(found.error()));
        if (is_obsolete || runtime.now() >= give_up_at) {
            read->result = Result<Found>(std::unexpected(error_for_client(found.error())));
        } else {
            (void)co_await context_.background.sleep_for(
                retry_delay(runtime, std::min(failures, 4U)));
        }
    }
    if (read->is_awaited) wake(key.partition);
    const Instant ready_at = runtime.now();
    while (read->result && !context_.background.is_stopped()) {
        (void)co_await context_.background.wait(read->taken, runtime.now() + kReclaimInterval);
        if (!read->result) co_return;
        Duration lifetime =
            reader_.full_since() == kNever ? kResultLifetime : kContendedResultLifetime;
        if (!*read->result) lifetime = kErrorLifetime;
        if (runtime.now() - ready_at >= lifetime || reclaimed_at_ - ready_at >= kReclaimInterval)
            break;
    }
    if (read->result) reads_.erase(key);
}

void PendingReads::reclaim_if_starved(Instant waiting_since) {
    const Instant now = context_.runtime.now();
    if (now - std::max(waiting_since, reader_.full_since()) >= kStarvedAfter) reclaimed_at_ = now;
}

Task<> PendingReads::reclaim_for(std::weak_ptr<const replication::RemoteSearch> search) {
    const Instant since = context_.runtime.now();
    while (!search.expired() && !context_.background.is_stopped()) {
        reclaim_if_starved(since);
        (void)co_await context_.background.sleep_for(kReclaimInterval);
    }
}

void PendingReads::wake(const PartitionKey& key) const {
    if (replication::Partition* const partition = context_.services.partitions.find(key))
        partition->wake_remote_readers();
}

std::shared_ptr<const replication::RemoteSearch> PendingReads::search(
    const replication::Partition& partition, WallTime at) {
    auto search = std::make_shared<replication::RemoteSearch>();
    context_.background.spawn(run_search(remote_name(partition), at, search));
    context_.background.spawn(reclaim_for(search));
    return search;
}

Task<> PendingReads::run_search(remote::RemotePartition partition,
                                WallTime at,
                                std::shared_ptr<replication::RemoteSearch> search) {
    const Instant give_up_at = context_.runtime.now() + kReadRetryTime;
    for (uint32_t failures = 0; search.use_count() > 1; ++failures) {
        auto found = co_await reader_.find_timestamp(key_of(partition), at);
        if (!found)
            context_.status.report(Operation::read, label_of(partition),
                                   std::unexpected(found.error()));
        if (found || context_.runtime.now() >= give_up_at || context_.background.is_stopped()) {
            if (!found) found = std::unexpected(error_for_client(found.error()));
            search->emplace(std::move(found));
            co_return wake(key_of(partition));
        }
        (void)co_await context_.background.sleep_for(retry_delay(context_.runtime, failures));
    }
}

}  // namespace ottla::tiering
