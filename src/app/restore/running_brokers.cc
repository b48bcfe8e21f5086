// SPDX-License-Identifier: Apache-2.0
#include "app/restore/running_brokers.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>
#include <vector>

#include "ottla/fan_out.h"
#include "remote/backup/roll_call.h"

namespace ottla::app::restore {

namespace {

constexpr Duration kMinCallTimeout = std::chrono::seconds(3);
constexpr Duration kCallPollInterval = std::chrono::milliseconds(250);
constexpr size_t kParallelCalls = 32;

std::optional<remote::ProcessMark> process_mark_of(const std::string& key) {
    return remote::ProcessMark::parse(key.substr(key.rfind('/') + 1));
}

/// The keys that begin with `prefix`, without the calls of restores and the files of unfinished writes.
Task<Result<std::set<std::string>>> list_signs_of_life(remote::BackupStore& store,
                                                       std::string prefix) {
    CO_TRY(const auto objects, co_await store.list(remote::kProcessesFolder));
    std::set<std::string> keys;
    for (const ObjectInfo& object : objects) {
        const auto mark = process_mark_of(object.key);
        if (object.key.starts_with(prefix) &&
            (mark ? !mark->is_call() : object.key.contains(remote::kCallResponsePrefix)))
            keys.insert(object.key);
    }
    co_return keys;
}

/// Returns the first key that is not `known`.
Task<Result<std::optional<std::string>>> wait_for_response(remote::BackupStore& store,
                                                           std::string prefix,
                                                           const std::set<std::string>& known,
                                                           Instant deadline) {
    for (bool is_last = false; !is_last;) {
        (void)co_await store.runtime().sleep_for(kCallPollInterval);
        is_last = store.runtime().now() >= deadline;
        CO_TRY(const std::set<std::string> keys, co_await list_signs_of_life(store, prefix));
        for (const std::string& key : keys) {
            if (!known.contains(key)) co_return key;
        }
    }
    co_return std::nullopt;
}

}  // namespace

Task<Result<std::optional<std::string>>> find_running_broker(RestoreContext& context,
                                                             uint32_t generation) {
    remote::BackupStore& store = context.store();
    Runtime& runtime = store.runtime();
    const std::string prefix = fmt::format("{}{}-", remote::kProcessesFolder, generation);
    const Instant began = runtime.now();
    CO_TRY(const std::set<std::string> known, co_await list_signs_of_life(store, prefix));
    const remote::ProcessMark call = remote::ProcessMark::call(runtime.random());
    std::set<std::string> folders;
    Duration timeout = kMinCallTimeout;
    for (const std::string& key : known) {
        folders.insert(key.substr(0, key.rfind('/') + 1));
        if (const auto mark = process_mark_of(key))
            timeout = std::max<Duration>(timeout, std::chrono::milliseconds(2 * mark->round_ms()));
    }
    if (folders.empty()) co_return std::nullopt;
    std::vector<std::string> keys;
    keys.reserve(2 * folders.size());
    for (const std::string& folder : folders) keys.push_back(folder + call.name());
    auto write = [&](size_t i) { return store.write(keys[i], Buffer()); };
    CO_TRY_STATUS(co_await fan_out(runtime, keys.size(), kParallelCalls, write));
    CO_TRY_STATUS(co_await store.wake_brokers());
    // The brokers' requests may be as slow as these.
    timeout += 4 * (runtime.now() - began);
    context.inform(fmt::format("waiting {} s for a response from the cluster that owns the store",
                               timeout / std::chrono::seconds(1)));
    auto response = co_await wait_for_response(store, prefix, known, runtime.now() + timeout);
    for (const std::string& folder : folders)
        keys.push_back(fmt::format("{}{}{}", folder, remote::kCallResponsePrefix, call.process));
    (void)co_await store.remove(std::move(keys));  // A broker removes the calls that stay.
    if (!response || !*response) co_return response;
    const std::string& key = **response;
    co_return key.substr(prefix.size(), key.rfind('/') - prefix.size());
}

}  // namespace ottla::app::restore
