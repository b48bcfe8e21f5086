// SPDX-License-Identifier: Apache-2.0
// LocalLogView: a LogState as its readers see it: the flushed part of each segment, and the newest batches in journal memory.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "storage/read/log_view.h"
#include "storage/state/log_state.h"

namespace ottla::storage {

class LocalLogView final : public LogView {
public:
    explicit LocalLogView(const LogState& log) : log_(log) {}

    uint64_t instance() const override { return log_.identity().instance; }
    const std::string& path() const override { return log_.identity().path; }
    Status usable() const override { return log_.usable(); }
    Offset start() const override { return log_.ends().start(); }
    Offset end() const override { return log_.ends().end(); }
    const LeaderEpochs* certain_epochs() const override { return log_.epochs().certain(); }

    uint64_t generation() const override { return log_.segments().generation(); }
    uint64_t cuts() const override { return log_.segments().cuts(); }
    bool is_swapping() const override { return log_.is_swapping(); }
    size_t segment_count() const override { return log_.segments().size(); }
    size_t index_of(Offset offset) const override { return log_.segments().index_of(offset); }
    SealedSegment segment(size_t index) const override { return log_.flushed_part(index); }

    std::optional<Offset> memory_start() const override;
    std::optional<Offset> next_in_memory(Offset offset) const override;
    Result<LogSlice> read_memory(const Wanted& wanted) const override;

private:
    const LogState& log_;
};

}  // namespace ottla::storage
