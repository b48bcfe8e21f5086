// SPDX-License-Identifier: Apache-2.0
#include "features/console/history/fault_watcher.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>
#include <vector>

#include "base/settings/logs.h"
#include "config/node_facts.h"
#include "protocol/api_versions.h"
#include "shard/metadata_view.h"
#include "storage/directory/log_store.h"

namespace ottla::console::history {

namespace {

/// A disk counts as slow for longer than this, and an ordinary election is shorter.
constexpr Duration kNodeInterval = std::chrono::seconds(1);
constexpr Duration kWatchInterval = std::chrono::seconds(2);
constexpr Duration kPingTimeout = std::chrono::seconds(3);
constexpr const char* kNoController = "no controller";

std::string silence_of(BrokerId id) { return fmt::format("silent/{}", id.value()); }

bool is_full(const DiskSpace& space, int64_t reserve_bytes) {
    const auto bytes = [](uint64_t count) {
        return static_cast<int64_t>(std::min<uint64_t>(count, INT64_MAX));
    };
    return health::is_full({.directory = {},
                            .total_bytes = bytes(space.size),
                            .free_bytes = bytes(space.free),
                            .reserve_bytes = reserve_bytes});
}

}  // namespace

FaultWatcher::FaultWatcher(const broker::Services& services,
                           const broker::NodeView& node_view,
                           EventLog& events)
    : services_(services),
      runtime_(services.ports.runtime),
      node_view_(node_view),
      events_(events),
      links_(services),
      background_(runtime_) {}

void FaultWatcher::start() {
    // Apart, so that a hung disk or a silent broker delays only its own events.
    background_.spawn(watch_node());
    background_.spawn(watch_space());
    background_.spawn(watch_brokers());
}

Task<> FaultWatcher::stop() {
    background_.stop();
    co_await links_.close();
    co_await background_.close();
}

void FaultWatcher::set_disk_fault(std::string_view fault,
                                  std::string_view directory,
                                  bool exists,
                                  std::string_view what) {
    events_.set_fault(fmt::format("{}/{}", fault, directory), exists,
                      {.kind = "disk",
                       .text = fmt::format("The disk of {} on broker {} {}", directory,
                                           services_.node.id.value(), what),
                       .time = runtime_.wall_time()});
}

Task<> FaultWatcher::watch_node() {
    // A broker takes the speed of a disk at its start as the usual one.
    std::string_view recovered = "no longer counts as slow, because the broker has restarted";
    while (true) {
        const Status slept = co_await background_.sleep_for(kNodeInterval);
        if (!slept) co_return;
        const health::NodeState node = co_await node_view_.state();
        if (node.phase != health::Phase::serving) continue;
        observe_controller(node.active_controller);
        for (const health::DiskSpeed& disk : node.disk_speeds) {
            const bool is_slow = disk.slow_commit_ms > 0;
            set_disk_fault("slow", disk.directory, is_slow, is_slow ? "turned slow" : recovered);
        }
        if (!node.disk_speeds.empty()) recovered = "recovered";
    }
}

void FaultWatcher::observe_controller(BrokerId active) {
    if (active != kNoBroker) {
        controller_lost_at_.reset();
        events_.set_fault(
            kNoController, false,
            {.kind = "election",
             .text = fmt::format("There is an active controller again: node {}", active.value()),
             .subject = "controller/found",
             .time = runtime_.wall_time()});
    } else if (controller_lost_at_) {
        events_.set_fault(kNoController, true,
                          {.kind = "election",
                           .text = "There is no active controller",
                           .subject = "controller/lost",
                           .time = *controller_lost_at_});
    } else {
        controller_lost_at_ = runtime_.wall_time();
    }
}

Task<> FaultWatcher::watch_space() {
    while (true) {
        const Status slept = co_await background_.sleep_for(kWatchInterval);
        if (!slept) co_return;
        for (const storage::DirectoryUse& use : services_.store.uses(/*with_logs=*/false)) {
            set_disk_fault("offline", use.log_dir, use.is_offline,
                           use.is_offline ? "is offline" : "is online again");
            if (use.is_offline) continue;
            const Result<DiskSpace> space = co_await services_.ports.files.space(use.log_dir);
            if (!space) continue;
            const bool full = is_full(
                *space, services_.metadata.settings().number(setting::kOttlaDiskReserveBytes));
            set_disk_fault("full", use.log_dir, full,
                           full ? "is full, and rejects writes" : "has free space again");
        }
    }
}

Task<> FaultWatcher::watch_brokers() {
    bool had_controller = true;
    while (true) {
        const Status slept = co_await background_.sleep_for(kWatchInterval);
        if (!slept) co_return;
        const bool has_controller = !events_.faults().contains(kNoController);
        // A broker that is silent in the first round was so when the controller was missed.
        const bool is_first = std::exchange(had_controller, has_controller) && !has_controller;
        const WallTime now = runtime_.wall_time();
        const WallTime time = is_first ? controller_lost_at_.value_or(now) : now;
        std::vector<Task<Status>> probes;
        for (const auto& [id, known] : services_.metadata.image().brokers) {
            // The metadata has the fencing and the return.
            if (known->fenced) events_.forget_fault(silence_of(id));
            if (known->fenced || id == services_.node.id) continue;
            if (!has_controller || events_.faults().contains(silence_of(id)))
                probes.push_back(probe(id, time));
        }
        if (!probes.empty()) (void)co_await when_all(runtime_, std::move(probes));
    }
}

Task<Status> FaultWatcher::probe(BrokerId id, WallTime time) {
    Status response = co_await ping(id);
    // The connection may have been to an earlier process.
    if (!response) response = co_await ping(id);
    if (background_.is_stopped() || !services_.metadata.image().is_alive(id)) co_return response;
    events_.set_fault(
        silence_of(id), !response,
        {.kind = "restart",
         .text = fmt::format("Broker {} {}", id.value(),
                             response ? "responds again" : "does not respond"),
         .subject = fmt::format("{}/{}", response ? "responds" : "silent", id.value()),
         .time = response ? runtime_.wall_time() : time});
    co_return response;
}

Task<Status> FaultWatcher::ping(BrokerId id) {
    const Instant deadline = runtime_.now() + kPingTimeout;
    CO_TRY(client::Connection* const connection, co_await links_.to(id, deadline));
    protocol::ApiVersionsRequest request{.client_software_name = "ottla",
                                         .client_software_version = "1"};
    CO_TRY_STATUS(co_await connection->call(std::move(request), deadline, 3));
    co_return Status();
}

}  // namespace ottla::console::history
