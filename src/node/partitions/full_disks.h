// SPDX-License-Identifier: Apache-2.0
// FullDisks: which log directories reject writes for lack of space, measured before new replicas are placed.
//
// Invariant: a directory has at most one measurement under way, so a disk that hangs delays only one caller, and holds one task.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "ottla/file.h"
#include "ottla/sync.h"

namespace ottla::node {

class FullDisks {
public:
    /// Measurements hold a pass of `background`.
    FullDisks(Runtime& runtime, FileSystem& files, Gate& background)
        : runtime_(runtime), files_(files), background_(background), measured_(runtime) {}

    /// A directory that does not respond within 250 ms keeps its last result. `reserve_bytes`: ottla.disk.reserve.bytes.
    Task<> measure(std::vector<std::string> paths, int64_t reserve_bytes);
    [[nodiscard]] bool contains(const std::string& path) const { return full_.contains(path); }

private:
    Task<> measure_one(std::string path, int64_t reserve_bytes, Gate::Pass inside);

    Runtime& runtime_;
    FileSystem& files_;
    Gate& background_;
    std::set<std::string> full_;
    std::set<std::string> measuring_;
    Event measured_;
};

}  // namespace ottla::node
