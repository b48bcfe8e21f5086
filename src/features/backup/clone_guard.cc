// SPDX-License-Identifier: Apache-2.0
#include "features/backup/clone_guard.h"

#include <fmt/format.h>

#include <utility>
#include <vector>

#include "config/node_facts.h"
#include "shard/controller_client.h"

namespace ottla::backup {

namespace {

uint64_t place_of(const broker::NodeFacts& node) {
    std::string text = node.host_name;
    for (const auto* listeners : {&node.listeners, &node.advertised}) {
        for (const broker::ListenerConfig& one : *listeners)
            text += fmt::format(" {}:{}", one.host, one.port);
    }
    return remote::content_hash(Buffer::copy_of(text));
}

}  // namespace

CloneGuard::CloneGuard(const broker::Services& services, remote::BackupStore& store)
    : services_(services),
      store_(store),
      roll_(store.runtime().random(), place_of(services.node)) {}

Task<> CloneGuard::run_round(uint32_t generation,
                             std::chrono::milliseconds interval,
                             bool is_woken) {
    const Instant now = store_.runtime().now();
    if (!is_woken && now < next_listing_) co_return;
    const std::string folder =
        fmt::format("{}{}-{}/", remote::kProcessesFolder, generation, services_.node.id.value());
    // A broker that is cut off from its cluster must not hold up its replacement.
    const broker::NodeReport node = co_await services_.controller.report();
    next_listing_ = now;
    if (node.active_controller == kNoBroker) {
        (void)co_await respond_to_calls(folder);  // The next round tries again.
        co_return;
    }
    last_round_ = co_await call_roll(folder, interval);
    // The last of those rounds begins at most one round after this time.
    if (last_round_ && may_delete())
        next_listing_ = now + (interval * (remote::ProcessMark::kRoundsPerListing - 1));
}

Task<Result<std::vector<remote::ProcessMark>>> CloneGuard::read_marks(std::string folder) {
    CO_TRY(const std::vector<ObjectInfo> objects, co_await store_.list(std::move(folder)));
    std::vector<remote::ProcessMark> marks;
    for (const ObjectInfo& object : objects) {
        if (const auto mark =
                remote::ProcessMark::parse(object.key.substr(object.key.rfind('/') + 1)))
            marks.push_back(*mark);
    }
    co_return marks;
}

Task<Status> CloneGuard::respond_to_calls(std::string folder) {
    CO_TRY(const std::vector<remote::ProcessMark> marks, co_await read_marks(folder));
    for (const remote::ProcessMark& mark : marks) {
        if (!mark.is_call()) continue;
        CO_TRY_STATUS(co_await store_.write(
            fmt::format("{}{}{}", folder, remote::kCallResponsePrefix, mark.process), Buffer()));
    }
    co_return Status();
}

Task<Status> CloneGuard::call_roll(std::string folder, std::chrono::milliseconds interval) {
    // A round of another process's silence counts only if that process was woken before it.
    if (owes_wake_up_) {
        CO_TRY_STATUS(co_await store_.wake_brokers());
        owes_wake_up_ = false;
        co_return Status();
    }
    CO_TRY(const std::vector<remote::ProcessMark> marks, co_await read_marks(folder));
    const auto actions = roll_.on_listing(marks, static_cast<uint64_t>(interval.count()));
    if (actions.write) {
        owes_wake_up_ = true;
        CO_TRY_STATUS(co_await store_.write(folder + actions.write->name(), Buffer()));
        CO_TRY_STATUS(co_await store_.wake_brokers());
        owes_wake_up_ = false;
    }
    std::vector<std::string> keys;
    keys.reserve(actions.remove.size());
    for (const remote::ProcessMark& mark : actions.remove) keys.push_back(folder + mark.name());
    co_return co_await store_.remove(std::move(keys));
}

Status CloneGuard::may_write() const {
    if (roll_.standing() == Standing::second_of_two)
        return fail(ErrorCode::invalid_config,
                    fmt::format("an earlier process was using the store as broker {}, so this one "
                                "is taken for a copy of its disks, and writes nothing there. "
                                "For a drill, use `ottla restore --rehearse`; if this is the real "
                                "broker, stop the other and restart this one",
                                services_.node.id.value()));
    if (roll_.standing() != Standing::waiting) return {};
    TRY_STATUS(last_round_);
    return fail(ErrorCode::would_block);
}

bool CloneGuard::may_delete() const { return roll_.standing() == Standing::alone; }

std::optional<std::string> CloneGuard::problem() const {
    if (roll_.standing() != Standing::first_of_two) return std::nullopt;
    return fmt::format(
        "a second process uses the remote store as broker {}, as from a copy of its disks; neither "
        "deletes anything there until one is stopped",
        services_.node.id.value());
}

}  // namespace ottla::backup
