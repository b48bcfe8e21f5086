// SPDX-License-Identifier: Apache-2.0
#include "storage/state/file_effects.h"

#include <algorithm>

namespace ottla::storage {
namespace {

/// The group of a snapshot that is not known yet.
constexpr uint64_t kNotYet = UINT64_MAX;

}  // namespace

bool FileEffects::is_due(uint64_t durable_through) const {
    if (effects_.empty()) return false;
    const FileEffect& next = effects_.front();
    return next.group != nullptr ? next.group->durable : next.after <= durable_through;
}

bool FileEffects::has_truncation() const {
    return std::ranges::any_of(effects_, [](const FileEffect& effect) {
        return effect.kind == FileEffect::Kind::truncate;
    });
}

std::vector<Offset> FileEffects::snapshots() const {
    std::vector<Offset> offsets;
    for (const FileEffect& effect : effects_) {
        if (effect.kind == FileEffect::Kind::snapshot) offsets.push_back(effect.offset);
    }
    return offsets;
}

void FileEffects::add_snapshot(Offset offset, Buffer bytes) {
    FileEffect effect;
    effect.kind = FileEffect::Kind::snapshot;
    effect.offset = offset;
    effect.bytes = std::move(bytes);
    effect.after = kNotYet;
    effects_.push_back(std::move(effect));
}

void FileEffects::snapshot_follows(const JournalGroup& group) {
    if (effects_.empty() || effects_.back().after != kNotYet) return;
    effects_.back().after = group.sequence;
}

void FileEffects::forget_snapshots_above(Offset boundary) {
    // Once the log has grown again nobody could tell that they describe other records.
    std::erase_if(effects_, [boundary](const FileEffect& waiting) {
        return waiting.kind == FileEffect::Kind::snapshot && waiting.offset > boundary;
    });
}

FileEffect FileEffects::take_first() {
    FileEffect effect = std::move(effects_.front());
    effects_.pop_front();
    return effect;
}

}  // namespace ottla::storage
