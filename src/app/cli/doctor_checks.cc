// SPDX-License-Identifier: Apache-2.0
#include "app/cli/doctor_checks.h"

#include <fmt/format.h>

#include <algorithm>

namespace ottla::app {

Finding judge_certificate(std::string_view address, int64_t ms_until_expiry) {
    constexpr int64_t kWarningDays = 30;
    const int64_t days = ms_until_expiry / 86'400'000;
    const std::string detail =
        fmt::format("the certificate of {} expires in {} days", address, days);
    if (days >= kWarningDays) return {Finding::State::ok, "certificate", detail};
    return {Finding::State::warning, "certificate", detail,
            "renew the certificate in the broker's ssl.keystore.location; Ottla reloads it without "
            "a restart"};
}

Finding judge_clock(int32_t controller, int64_t its_time, int64_t sent, int64_t received) {
    constexpr int64_t kWarningMs = 2000;
    // By default, brokers reject records that are more than an hour ahead of their clock.
    constexpr int64_t kProblemMs = 3'600'000;
    const int64_t ahead = std::clamp(its_time, sent, std::max(sent, received)) - its_time;
    if (std::abs(ahead) < kWarningMs) {
        return {Finding::State::ok, "clock",
                fmt::format("this machine and controller {} agree within 2 s", controller)};
    }
    return {std::abs(ahead) < kProblemMs ? Finding::State::warning : Finding::State::problem,
            "clock",
            fmt::format("this machine is {} s {} controller {}; that affects record timestamps, "
                        "retention, tokens and Kerberos",
                        std::abs(ahead) / 1000, ahead > 0 ? "ahead of" : "behind", controller),
            "synchronise both clocks with NTP"};
}

Finding judge_disk(int32_t broker,
                   std::string_view directory,
                   int64_t total_bytes,
                   int64_t usable_bytes) {
    // The default of ottla.disk.reserve.bytes, at which a broker rejects writes.
    const int64_t reserve = std::min<int64_t>(total_bytes / 8, 268'435'456);
    const std::string detail = fmt::format("broker {}: {} has {} of {} free", broker, directory,
                                           byte_size(usable_bytes), byte_size(total_bytes));
    if (usable_bytes > std::max(total_bytes / 10, 2 * reserve))
        return {Finding::State::ok, "disk", detail};
    return {usable_bytes > reserve ? Finding::State::warning : Finding::State::problem, "disk",
            detail,
            "a full disk rejects writes: enlarge it, lower retention.bytes or retention.ms, or "
            "move partitions with `ottla topic reassign`"};
}

Finding judge_file_limit(int32_t broker, int64_t limit, int64_t replicas) {
    // Segment files get 256 descriptors plus half of what exceeds 4096 (ottla.open.files).
    const int64_t needed = 4096 + 2 * std::max<int64_t>(replicas - 256, 0);
    const std::string detail =
        fmt::format("broker {} may open {} files and connections, and has {} replicas", broker,
                    limit, replicas);
    if (limit >= needed) return {Finding::State::ok, "file limit", detail};
    return {Finding::State::warning, "file limit", detail,
            fmt::format("raise the hard limit (LimitNOFILE, ulimit -Hn or docker --ulimit nofile) "
                        "and ottla.open.files to at least {}",
                        needed)};
}

}  // namespace ottla::app
