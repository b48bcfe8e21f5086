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

class CloseJob final : public IoJob {
public:
    CloseJob(IoHome& completions, ChargedDescriptor descriptor)
        : IoJob(completions), descriptor_(std::move(descriptor)) {}
    void perform() override { descriptor_.close(); }
    void come_home() override {}

private:
    ChargedDescriptor descriptor_;
};

}  // namespace

void close_on(IoQueue& queue, IoHome& completions, ChargedDescriptor descriptor) {
    queue.push(std::make_unique<CloseJob>(completions, std::move(descriptor)));
}

void ProcessFiles::report_shortage(Instant now) {
    const std::lock_guard lock(mutex_);
    if (now < next_report_) return;
    next_report_ = now + kRetryInterval;
    for (const auto& [files, completions] : shards_) {
        completions->deliver(*new ShortageReport(*completions, *files));
    }
}

}  // namespace ottla::io
