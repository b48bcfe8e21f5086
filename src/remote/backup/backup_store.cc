// SPDX-License-Identifier: Apache-2.0
#include "remote/backup/backup_store.h"

#include <algorithm>
#include <chrono>
#include <span>
#include <utility>

#include "ottla/workers.h"

namespace ottla::remote {

namespace {

constexpr Duration kBackupCallTimeout = std::chrono::seconds(15);
constexpr uint64_t kMinBackupBytesPerSecond = 100'000;
constexpr Duration kFirstBackupBackoff = std::chrono::milliseconds(50);
constexpr uint64_t kMaxBackupObjectBytes = 1U << 30U;
constexpr size_t kMaxKeysPerRemove = 1000;

}  // namespace

template <class Call>
std::invoke_result_t<Call&, Instant> BackupStore::with_retries(uint64_t bytes, Call call) {
    const Duration timeout =
        kBackupCallTimeout + std::chrono::seconds(bytes / kMinBackupBytesPerSecond);
    for (int attempt = 0;; ++attempt) {
        auto result = co_await call(runtime_.now() + timeout);
        const ErrorCode code = result ? ErrorCode::none : result.error().code;
        const bool may_pass = code == ErrorCode::io_error || code == ErrorCode::request_timed_out ||
                              code == ErrorCode::throttling_quota_exceeded;
        if (!may_pass || attempt + 1 >= attempts_) co_return result;
        (void)co_await runtime_.sleep_for(kFirstBackupBackoff * (1 << attempt));
    }
}

template <class Decode>
Task<std::invoke_result_t<Decode&, Buffer>> BackupStore::read_verified(std::string key,
                                                                       uint64_t size,
                                                                       Decode decode) {
    const ObjectRange whole{0, std::clamp<uint64_t>(size, 1, kMaxBackupObjectBytes)};
    // The second read tells a corrupt object from a corrupt transfer.
    for (bool is_last = false;; is_last = true) {
        CO_TRY(const Buffer bytes, co_await read(key, whole));
        auto verify = [&] { return decode(bytes); };
        auto result = co_await run_on_worker(runtime_, verify);
        if (!result) result.error().detail.insert(0, key + ": ");
        if (result || is_last) co_return result;
    }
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
    auto call = [&](Instant deadline) { return store_.get(key, range, deadline); };
    co_return co_await with_retries(range.max_bytes, call);
}

Task<Result<PartitionHead>> BackupStore::read_partition_head(ObjectInfo object) {
    return read_verified(std::move(object.key), object.size, &decode_partition_head);
}

Task<Result<ClusterHead>> BackupStore::read_cluster_head(ObjectInfo object) {
    return read_verified(std::move(object.key), object.size, &decode_cluster_head);
}

Task<Result<Buffer>> BackupStore::read_part(std::string folder, BackupPart part) {
    auto verify = [part](const Buffer& bytes) -> Result<Buffer> {
        if (content_hash(bytes) != part.version.serial)
            return fail(ErrorCode::corrupt, "checksum mismatch");
        return bytes;
    };
    co_return co_await read_verified(part_key(folder, part.version), part.size, verify);
}

Task<Status> BackupStore::write(std::string key, Buffer bytes) {
    auto call = [&](Instant deadline) { return store_.put_bytes(key, bytes, deadline); };
    co_return co_await with_retries(bytes.size(), call);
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
