// SPDX-License-Identifier: Apache-2.0
// MetadataView: the cluster's metadata as one shard knows it, with what follows from it: the effective
// settings and the access rules.
//
// Invariants: the image never goes back; the owners of partitions know their roles before any shard has
// the image that gives them.
#pragma once

#include <vector>

#include "controller/access_rules.h"
#include "metadata/effective_settings.h"
#include "metadata/image.h"
#include "ottla/settings.h"
#include "ottla/sync.h"

namespace ottla::broker {

struct NodeFacts;

/// Follows dynamic settings. Objects that exist once on a node register on shard 0.
class SettingsWatcher {
public:
    virtual void settings_changed(const Settings& settings) = 0;
    /// Called before this node's dynamic settings are changed: an error refuses the change.
    virtual Task<Status> check_settings(Settings proposed);

protected:
    ~SettingsWatcher() = default;
};

class MetadataView {
public:
    MetadataView(Runtime& runtime, const NodeFacts& node);

    [[nodiscard]] const metadata::MetadataImage& image() const { return *image_; }
    [[nodiscard]] const metadata::ImagePtr& image_pointer() const { return image_; }
    /// The settings in effect at that image; before the first image, the configured ones.
    [[nodiscard]] const metadata::EffectiveSettings& effective() const { return *effective_; }
    [[nodiscard]] const Settings& settings() const { return effective_->settings(); }
    [[nodiscard]] const controller::AccessRules& access() const { return access_; }
    /// Whether a partition checks with the coordinator before it takes the first records of an older
    /// client's transaction (KIP-890).
    [[nodiscard]] bool verifies_transactions() const { return verifies_transactions_; }
    /// Returns when the image covers the metadata log up to `end`, or fails at the deadline.
    Task<Status> wait_for_image(Offset end, Instant deadline);

    void watch_settings(SettingsWatcher& watcher) { watchers_.push_back(&watcher); }
    /// Whether every watcher could follow these settings.
    Task<Status> check_settings(Settings proposed);

    /// For the shard. It calls `wake_waiters` when its features have seen the image.
    void apply(metadata::ImagePtr image, metadata::EffectiveSettingsPtr effective);
    void wake_waiters() { changed_.notify_all(); }

private:
    Runtime& runtime_;
    const NodeFacts& node_;
    metadata::ImagePtr image_;
    metadata::EffectiveSettingsPtr effective_;
    controller::AccessRules access_;
    bool verifies_transactions_ = true;
    std::vector<SettingsWatcher*> watchers_;
    Event changed_;
};

}  // namespace ottla::broker
