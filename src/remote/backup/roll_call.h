// SPDX-License-Identifier: Apache-2.0
// RollCall: finds out through the store whether another process runs as this broker, as on a copy of
// its disks. Each process has one empty object, and renames it in every round in which it sees another's.
// An object that keeps its name is a dead process's. No clocks are compared.
// A restore finds out whether a broker runs in the same way: it puts a mark, its call, beside the broker's.
// A process that is alone lists the marks only in every sixth round, and when it is woken (layout.h).
//
// Invariants: a process deletes nothing until it is alone. Of two that run, the later one never writes again.
// pure
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace ottla::remote {

struct ProcessMark {
    static constexpr uint64_t kGaveWay = UINT64_MAX;
    static constexpr uint64_t kRoundsPerListing = 6;

    /// Higher than those of the processes that it found at its start.
    uint64_t order = 0;
    uint64_t process = 0;
    /// A hash of its host name and listeners.
    uint64_t place = 0;
    /// Between its listings if it is not woken. Versions up to 0.5 wake no process, and wait by this.
    uint64_t interval_ms = 0;
    uint64_t beat = 0;

    /// It is later than every process, so it holds up no write.
    static ProcessMark call(uint64_t caller) { return {.order = kGaveWay, .process = caller}; }
    [[nodiscard]] bool is_call() const { return *this == call(process); }
    /// Between its rounds.
    [[nodiscard]] uint64_t round_ms() const;
    [[nodiscard]] std::string name() const;
    static std::optional<ProcessMark> parse(std::string_view name);
    bool operator==(const ProcessMark&) const = default;
};

/// With the caller's number, the response of a process that takes no part in the roll call.
inline constexpr std::string_view kCallResponsePrefix = "running-";

class RollCall {
public:
    enum class Standing : uint8_t {
        /// A process in another place may still run.
        waiting,
        /// The one before it was in the same place, so this is most likely a restart.
        unconfirmed,
        alone,
        first_of_two,
        second_of_two,
    };
    struct Actions {
        std::optional<ProcessMark> write;
        std::vector<ProcessMark> remove;
    };

    RollCall(uint64_t process, uint64_t place) : own_{.process = process, .place = place} {}

    /// Rounds are at least `round_ms` apart, which is 1 s or more. Each write is followed by a wake-up.
    Actions on_listing(const std::vector<ProcessMark>& marks, uint64_t round_ms);
    [[nodiscard]] Standing standing() const { return standing_; }

private:
    struct Other {
        ProcessMark mark;
        uint64_t changes = 0;
        /// Only while this process's mark was there to be seen.
        uint64_t silent_ms = 0;
    };

    void follow_others(const std::vector<ProcessMark>& marks, bool is_visible);
    [[nodiscard]] bool is_dead(const Other& other) const;
    [[nodiscard]] Standing judge() const;

    ProcessMark own_;
    std::map<uint64_t, Other> others_;
    Standing standing_ = Standing::waiting;
};

}  // namespace ottla::remote
