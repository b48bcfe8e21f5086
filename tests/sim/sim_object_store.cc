// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/sim_object_store.h"

#include <algorithm>
#include <string_view>

namespace ottla::sim {

Task<Result<Instant>> SimObjectStore::transfer(uint64_t bytes, Instant deadline) {
    bucket_.transferred_bytes += bytes;
    if (bucket_.connection_bytes_per_second > 0) {
        const std::chrono::microseconds time(bytes * 1'000'000 /
                                             bucket_.connection_bytes_per_second);
        CO_TRY_STATUS(co_await waits_.sleep_for(time));
        deadline = deadline + time;
    }
    while (bytes > 0 && bucket_.bytes_per_second > 0) {
        const uint64_t piece = std::min(bytes, 1 + (bucket_.bytes_per_second / 10));
        const Duration now = bucket_.world.now();
        bucket_.link_free_at =
            std::max(bucket_.link_free_at, now) +
            std::chrono::microseconds(piece * 1'000'000 / bucket_.bytes_per_second);
        const Duration wait = bucket_.link_free_at - now;
        CO_TRY_STATUS(co_await waits_.sleep_for(wait));
        if (runtime_.now() > deadline)
            co_return fail(ErrorCode::request_timed_out, "the transfer has stalled");
        deadline = deadline + wait;
        bytes -= piece;
    }
    co_return deadline;
}

Task<Status> SimObjectStore::request(Instant deadline, World::Action effect) {
    Random& random = bucket_.random;
    const bool is_unreachable = bucket_.world.now() < bucket_.unreachable_until[host_];
    if (is_unreachable || random.chance(bucket_.faults.lost)) {
        const auto delay =
            std::chrono::milliseconds(random.below(2) == 0 ? 0 : random.below(40'000));
        if (effect && !is_unreachable && random.below(2) == 0)
            bucket_.world.schedule_in(delay, EventKind::fault, std::move(effect));
        CO_TRY_STATUS(co_await waits_.sleep_for(deadline - runtime_.now()));
        co_return fail(ErrorCode::request_timed_out, "the store did not respond");
    }
    const auto extra =
        std::chrono::milliseconds(random.chance(bucket_.faults.slow) ? random.below(3000) : 0);
    CO_TRY_STATUS(co_await waits_.sleep_for(bucket_.latency + extra));
    if (bucket_.services[host_].is_denied)
        co_return fail(ErrorCode::invalid_config, "access denied");
    if (random.chance(bucket_.faults.refused)) {
        constexpr ErrorCode kErrors[] = {ErrorCode::throttling_quota_exceeded, ErrorCode::io_error,
                                         ErrorCode::invalid_config};
        co_return fail(kErrors[random.below(3)], "the store refused the request");
    }
    if (effect) effect();
    co_return co_await waits_.sleep_for(std::chrono::milliseconds(1));
}

Task<Status> SimObjectStore::put(std::string key, ObjectBody& body, Instant deadline) {
    std::string bytes;
    for (uint64_t passes = bucket_.random.between(1, 2); passes > 0; --passes) {
        bytes.clear();
        while (bytes.size() < body.size()) {
            CO_TRY(const Buffer piece, co_await body.read(bytes.size()));
            bytes += piece.text();
        }
    }
    ++bucket_.puts;
    if (key.starts_with(".ottla/packs/")) bucket_.uploaded_pack_bytes += bytes.size();
    if (const Duration delay = bucket_.services[host_].upload_delay; delay > Duration::zero())
        CO_TRY_STATUS(co_await waits_.sleep_for(delay));
    CO_TRY(deadline, co_await transfer(bytes.size(), deadline));
    const SimBucket::Object object{Buffer::copy_of(bytes), runtime_.wall_time()};
    World::Action store = [&bucket = bucket_, key, object] { bucket.objects[key] = object; };
    co_return co_await request(deadline, std::move(store));
}

Task<Result<Buffer>> SimObjectStore::get(std::string key, ObjectRange range, Instant deadline) {
    ++bucket_.gets;
    CO_TRY_STATUS(co_await request(deadline, nullptr));
    const auto found = bucket_.objects.find(key);
    if (found == bucket_.objects.end())
        co_return fail(ErrorCode::not_found, key + " does not exist");
    const std::string_view whole = found->second.bytes.text();
    std::string bytes(
        whole.substr(std::min<size_t>(range.position, whole.size()), range.max_bytes));
    Random& random = bucket_.random;
    if (!bytes.empty() && random.chance(bucket_.faults.garbled)) {
        const uint64_t at = random.below(bytes.size());
        bytes[at] = static_cast<char>(bytes[at] ^ (1 << random.below(8)));
        if (random.below(4) == 0) bytes.resize(at);
    }
    CO_TRY_STATUS(co_await transfer(bytes.size(), deadline));
    co_return Buffer::copy_of(bytes);
}

Task<Result<ObjectPage>> SimObjectStore::list(std::string folder,
                                              std::string page,
                                              Instant deadline) {
    ++bucket_.lists;
    CO_TRY_STATUS(co_await request(deadline, nullptr));
    ObjectPage listed;
    for (auto at = bucket_.objects.lower_bound(std::max(folder, page));
         at != bucket_.objects.end() && at->first.starts_with(folder); ++at) {
        if (listed.objects.size() == bucket_.keys_per_page) {
            listed.next = at->first;
            break;
        }
        listed.objects.push_back({at->first, at->second.bytes.size(), at->second.modified});
    }
    std::ranges::reverse(listed.objects);
    co_return listed;
}

Task<Status> SimObjectStore::remove(std::vector<std::string> keys, Instant deadline) {
    if (bucket_.removal_time_per_key > Duration::zero())
        CO_TRY_STATUS(co_await waits_.sleep_for(bucket_.removal_time_per_key * std::ssize(keys)));
    World::Action erase = [&bucket = bucket_, keys = std::move(keys)] {
        for (const std::string& key : keys) bucket.objects.erase(key);
    };
    co_return co_await request(deadline, std::move(erase));
}

}  // namespace ottla::sim
