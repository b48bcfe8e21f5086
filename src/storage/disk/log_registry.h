// SPDX-License-Identifier: Apache-2.0
// LogRegistry: the logs of one directory by instance id. A task that has waited looks its log up again, since it may be gone.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "base/lookup_cache.h"
#include "ottla/check.h"

namespace ottla::storage {

template <class Entry>
class LogRegistry {
public:
    void add(uint64_t instance, Entry& entry) {
        const bool is_new = entries_.emplace(instance, &entry).second;
        CHECK(is_new, "no two logs have one instance id");
    }
    void remove(uint64_t instance) {
        found_.erase(instance);
        const size_t removed = entries_.erase(instance);
        CHECK(removed == 1, "a log is removed once");
    }

    [[nodiscard]] Entry* find(uint64_t instance) const {
        return found_.find(entries_, instance, instance);
    }
    [[nodiscard]] size_t size() const { return entries_.size(); }
    [[nodiscard]] std::vector<uint64_t> instances() const {
        std::vector<uint64_t> all;
        all.reserve(entries_.size());
        for (const auto& [instance, entry] : entries_) all.push_back(instance);
        return all;
    }

private:
    std::map<uint64_t, Entry*> entries_;
    mutable LookupCache<uint64_t, Entry> found_;
};

}  // namespace ottla::storage
