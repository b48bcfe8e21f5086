// SPDX-License-Identifier: Apache-2.0
// What the steps of a restore share: the store, the policy for damage, and the progress lines.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "ottla/log.h"
#include "remote/backup/backup_store.h"
#include "remote/backup/findings.h"

namespace ottla::app::restore {

class RestoreContext {
public:
    RestoreContext(remote::BackupStore& store, Logger& log, bool accepts_loss)
        : store_(store), log_(log), accepts_loss_(accepts_loss) {}

    [[nodiscard]] remote::BackupStore& store() const { return store_; }
    [[nodiscard]] bool accepts_loss() const { return accepts_loss_; }
    void inform(std::string_view text) { log_.write(LogLevel::info, text); }
    void warn(std::string_view text) { log_.write(LogLevel::warning, text); }
    void report(std::span<const remote::BackupFinding> findings);
    /// Succeeds, with a warning, if the error is damage and the operator accepts that.
    Status tolerate(std::string_view subject, const Error& error);

    void begin_phase(std::string name, size_t partitions);
    void advance(size_t partitions, uint64_t bytes = 0);

private:
    remote::BackupStore& store_;
    Logger& log_;
    const bool accepts_loss_;
    std::string phase_;
    size_t total_ = 0;
    size_t done_ = 0;
    uint64_t bytes_ = 0;
    Instant next_line_;
};

}  // namespace ottla::app::restore
