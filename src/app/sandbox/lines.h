// SPDX-License-Identifier: Apache-2.0
// The lines of JSON that a sandbox reads and writes. Tests in other languages depend on their names.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "app/sandbox/options.h"

namespace ottla::app::sandbox {

inline constexpr size_t kMaxLineBytes = size_t{64} * 1024;

enum class Action : uint8_t {
    stop,
    kill,
    pause,
    resume,
    start,
    move_leader,
    leader,
    wait_for_group
};

/// Only the fields of its action are set.
struct Request {
    Action action = Action::stop;
    int32_t node = 0;
    TopicPartition partition;
    std::string group;
    bool no_lag = false;
    std::optional<int64_t> members;
    Duration timeout{};
};
/// A field that the command does not have is an error.
Result<Request> parse_request(std::string_view line, const Options& options);

/// What a command reports besides its success.
struct Response {
    std::optional<int32_t> node{};
    std::optional<int32_t> pid{};
};
std::string response_line(const Result<Response>& response);

/// `pids` are in the order of the nodes.
std::string ready_line(const Layout& layout, std::span<const int32_t> pids);
/// The same for a person.
std::string ready_text(const Layout& layout, std::span<const int32_t> pids);

}  // namespace ottla::app::sandbox
