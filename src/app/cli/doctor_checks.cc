// SPDX-License-Identifier: Apache-2.0
#include "app/cli/doctor_checks.h"

#include <fmt/format.h>

#include <algorithm>

namespace ottla::app {

Finding finding_of(const health::Check& check) {
    constexpr Finding::State kByVerdict[] = {Finding::State::ok, Finding::State::warning,
                                             Finding::State::problem, Finding::State::unknown};
    return {kByVerdict[static_cast<size_t>(check.verdict)], "cluster",
            check.what + ": " + check.why, check.advice};
}

Finding finding_of(const health::Condition& condition) {
    // The cluster serves without its store, but old records cannot be read and the disks fill.
    const bool is_broken = health::severity_of(condition) == health::Verdict::broken ||
                           condition.kind == "remote storage";
    return {is_broken ? Finding::State::problem : Finding::State::warning, condition.kind,
            condition.text, condition.advice};
}

Finding certificate_finding(const health::Certificate& certificate) {
    if (const auto condition = health::judge_certificate(certificate))
        return finding_of(*condition);
    return {Finding::State::ok, "certificate",
            fmt::format("the certificate of {} {}", certificate.owner,
                        health::expiry_text(certificate.seconds_left))};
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
    const auto condition =
        health::judge_disk({.total_bytes = total_bytes, .free_bytes = usable_bytes});
    Finding finding = condition ? finding_of(*condition) : Finding{Finding::State::ok, "disk", ""};
    finding.detail = fmt::format("broker {}: {} has {} of {} free", broker, directory,
                                 byte_size(usable_bytes), byte_size(total_bytes));
    return finding;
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
