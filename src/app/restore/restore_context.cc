// SPDX-License-Identifier: Apache-2.0
#include "app/restore/restore_context.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

namespace ottla::app::restore {

Status RestoreContext::tolerate(std::string_view subject, const Error& error) {
    const std::string text = fmt::format("{}: {}", subject, error.detail);
    if (!remote::is_damage(error)) return fail(error.code, text);
    if (!accepts_loss_)
        return fail(ErrorCode::policy_violation,
                    text +
                        "; correct that, or add --accept-loss (with --dry-run, it shows what "
                        "would be lost)");
    log_.write(LogLevel::warning, text);
    return {};
}

void RestoreContext::report(std::span<const remote::BackupFinding> findings) {
    for (const remote::FindingText& line : remote::describe_findings(findings, findings.size()))
        log_.write(line.is_warning ? LogLevel::warning : LogLevel::info, line.text);
}

void RestoreContext::begin_phase(std::string name, size_t partitions) {
    phase_ = std::move(name);
    total_ = partitions;
    done_ = 0;
    bytes_ = 0;
    next_line_ = store_.runtime().now() + std::chrono::seconds(1);
}

void RestoreContext::advance(size_t partitions, uint64_t bytes) {
    done_ += partitions;
    bytes_ += bytes;
    if (store_.runtime().now() < next_line_ && done_ < total_) return;
    next_line_ = store_.runtime().now() + std::chrono::seconds(2);
    log_.write(LogLevel::info,
               fmt::format("{}: {} of {} partitions{}", phase_, done_, total_,
                           bytes_ == 0 ? ""
                                       : fmt::format(", {:.1f} MiB",
                                                     static_cast<double>(bytes_) / (1U << 20U))));
}

}  // namespace ottla::app::restore
