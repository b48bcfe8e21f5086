// SPDX-License-Identifier: Apache-2.0
#include "io/process_files.h"

namespace ottla::io {

namespace {

class ShortageReport final : public IoJob {
public:
    ShortageReport(IoHome& completions, FileSystem& files) : IoJob(completions), files_(files) {}
    void perform() override {}
    void come_home() override { files_.report_shortage(); }

private:
    FileSystem& files_;
};

}  // namespace

void ProcessFiles::report_shortage(Instant now) {
    const std::lock_guard lock(mutex_);
    if (now < next_report_) return;
    next_report_ = now + kRetryInterval;
    for (const auto& [files, completions] : shards_) {
        completions->deliver(*new ShortageReport(*completions, *files));
    }
}

}  // namespace ottla::io
