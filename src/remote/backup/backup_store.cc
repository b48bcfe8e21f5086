// SPDX-License-Identifier: Apache-2.0
#include "remote/backup/backup_store.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <ranges>
#include <span>
#include <utility>

#include "base/backoff.h"
#include "ottla/workers.h"

namespace ottla::remote {

namespace {

constexpr uint64_t kMaxBackupObjectBytes = 1U << 30U;
constexpr size_t kMaxKeysPerRemove = 250;

}  // namespace

template <class Call>
std::invoke_result_t<Call&, Instant> BackupStore::with_retries(uint64_t bytes, Call call) {
    const Duration timeout = stall_timeout(bytes);
    Backoff backoff(runtime_, kStoreBackoff);
    for (int attempt = 1;; ++attempt) {
        auto result = co_await call(runtime_.now() + timeout);
        const ErrorCode code = result ? ErrorCode::none : result.error().code;
        const bool may_pass = code == ErrorCode::io_error || code == ErrorCode::request_timed_out ||
                              code == ErrorCode::throttling_quota_exceeded;
        if (!may_pass || attempt >= attempts_) co_return result;
        (void)co_await backoff.sleep();
    }
}

template <class Decode>
Task<std::invoke_result_t<Decode&, Buffer>> BackupStore::read_verified(std::string key,
                                                                       ObjectRange range,
                                                                       Decode decode) {
    range.max_bytes = std::clamp<uint64_t>(range.max_bytes, 1, kMaxBackupObjectBytes);
    // The object is corrupt, and not its transfer, if two reads agree.
    constexpr int kMaxReads = 6;
    std::optional<Buffer> previous;
    for (int reads = 0; reads < kMaxReads; ++reads) {
        CO_TRY(const Buffer bytes, co_await read(key, range));
        auto verify = [&] { return decode(bytes); };
        auto result = co_await run_on_worker(runtime_, verify);
        if (!result) result.error().detail.insert(0, key + ": ");
        if (result || std::exchange(previous, bytes) == bytes) co_return result;
    }
    co_return fail(ErrorCode::io_error, key + ": each read returns other bytes");
}

Task<Result<ObjectPage>> BackupStore::list_page(std::string folder, std::string page) {
    auto call = [&](Instant deadline) { return store_.list(folder, page, deadline); };
    co_return co_await with_retries(0, call);
}

Task<Result<std::vector<ObjectInfo>>> BackupStore::list(std::string folder) {
    std::vector<ObjectInfo> all;
    ObjectPage page;
    do {
        CO_TRY(page, co_await list_page(folder, page.next));
        std::ranges::move(page.objects, std::back_inserter(all));
    } while (!page.next.empty());
    co_return all;
}

Task<Result<std::optional<StoreOwner>>> BackupStore::read_owner() {
    CO_TRY(const auto objects, co_await list(kOwnerFolder));
    co_return newest_owner(objects);
}

Task<Result<Buffer>> BackupStore::read(std::string key, ObjectRange range) {
    if (const auto head = heads_.find(key);
        head != heads_.end() && range.position + range.max_bytes <= head->second.size())
        co_return head->second.slice(range.position, range.max_bytes);
    auto call = [&](Instant deadline) { return store_.get(key, range, deadline); };
    co_return co_await with_retries(range.max_bytes, call);
}

Task<Result<PointList>> BackupStore::list_points() {
    CO_TRY(const auto objects, co_await list(kPointsFolder));
    PointList found;
    for (const ObjectInfo& object : objects) {
        const auto name = backup_name(object.key);
        if (name && object.key == point_key(*name)) found.points.emplace(*name, object.size);
        if (name && object.key == hold_key(*name)) found.held.insert(*name);
    }
    co_return found;
}

Task<Result<RestorePoint>> BackupStore::read_point(BackupName name, uint64_t size) {
    CO_TRY(RestorePoint point, co_await read_verified(point_key(name), {0, size}, &decode_point));
    point.name = name;
    co_return point;
}

Task<Result<BackupReport>> BackupStore::read_report(BackupName name, uint64_t size) {
    CO_TRY(BackupReport report,
           co_await read_verified(report_key(name), {0, size}, &decode_report));
    report.name = name;
    co_return report;
}

Task<Result<RestorePointPtr>> BackupStore::read_newest_point(const PointList& list) {
    for (const auto& [name, size] : std::views::reverse(list.points)) {
        auto point = co_await read_point(name, size);
        if (point) co_return std::make_shared<const RestorePoint>(*std::move(point));
        if (point.error().code != ErrorCode::corrupt) co_return std::unexpected(point.error());
    }
    co_return nullptr;
}

Task<Result<PartitionBackup>> BackupStore::read_partition_head(ObjectInfo object) {
    Buffer whole;
    auto decode = [&](const Buffer& bytes) {
        whole = Buffer::copy_of(bytes.span());
        return decode_partition_head(object.key, bytes);
    };
    CO_TRY(PartitionBackup head, co_await read_verified(object.key, {0, object.size}, decode));
    if (whole.size() <= free_head_bytes_ && heads_.emplace(object.key, whole).second)
        free_head_bytes_ -= whole.size();
    co_return head;
}

Task<Result<ClusterHead>> BackupStore::read_cluster_head(ObjectInfo object) {
    return read_verified(std::move(object.key), {0, object.size}, &decode_cluster_head);
}

Task<Result<Buffer>> BackupStore::read_extent(Extent extent) {
    auto verify = [&extent](const Buffer& bytes) -> Result<Buffer> {
        if (content_hash(bytes) != extent.hash)
            return fail(ErrorCode::corrupt, "checksum mismatch");
        return bytes;
    };
    co_return co_await read_verified(extent.key, {extent.position, extent.size}, verify);
}

Task<Status> BackupStore::read_part_list(TailPart list, PartLists& lists) {
    const Result<Buffer> bytes = co_await read_extent(list.extent);
    auto parts = bytes ? decode_part_list(*bytes, list.level) : std::unexpected(bytes.error());
    if (!parts && !is_damage(parts.error())) co_return std::unexpected(parts.error());
    lists.add(list.extent.key, std::move(parts).value_or(std::vector<TailPart>()));
    co_return Status();
}

Task<Status> BackupStore::write(std::string key, Buffer bytes) {
    auto call = [&](Instant deadline) { return store_.put_bytes(key, bytes, deadline); };
    co_return co_await with_retries(bytes.size(), call);
}

Task<Status> BackupStore::wake_brokers() {
    return write(kWakeKey, Buffer::copy_of(std::to_string(runtime_.random()) + '\n'));
}

Task<Status> BackupStore::remove(std::vector<std::string> keys) {
    for (std::span<const std::string> rest = keys; !rest.empty();) {
        const auto some = rest.first(std::min(rest.size(), kMaxKeysPerRemove));
        auto call = [&](Instant deadline) {
            return store_.remove({some.begin(), some.end()}, deadline);
        };
        CO_TRY_STATUS(co_await with_retries(0, call));
        rest = rest.subspan(some.size());
    }
    co_return Status();
}

}  // namespace ottla::remote
